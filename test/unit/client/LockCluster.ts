import { LogClient, type ConnectOptions, type LogEntry } from '../../../src/client';
import { Endpoints } from '../../../src/client/nodes/Endpoints';
import { NodeRequests } from '../../../src/client/nodes/NodeRequests';
import { NotSent, type OutgoingRequest, type Transfer } from '../../../src/client/transports/Transport';

/** The fields of all bodies. */
interface Body {
  logs?: { key: string; value: string; kv?: 'put' | 'delete'; ttlMs?: number }[];
  conditions?: { key: string; ifIndex?: number; ifNoLogAfter?: number }[];
  pairs?: { key: string; index: number }[];
  identity?: string;
  nonce?: number;
}

export interface Sent {
  readonly kind: 'get' | 'follow' | 'renew' | 'check' | 'commit' | 'append' | 'since' | 'probe';
  readonly node: string;
  readonly body: Body;
  readonly at: number;
  readonly reconnects: boolean;
  isOpen: boolean;
}

/** `down` refuses connections. `frozen` never answers. A number delays the answer, and a problem replaces the work. */
export type Fate = 'down' | 'frozen' | number | { readonly status: number; readonly code: string };

type Answer = [status: number, content: object];

/** Three nodes with pairs, whose pairs never expire by themselves. Use it with fake timers. */
export class LockCluster {
  readonly logs: LogEntry[] = [];
  readonly sent: Sent[] = [];
  identity = 'a'.repeat(32);
  floor = 0;
  fate: (request: Sent) => Fate = () => 0;
  /** Replaces the results of each renewal. */
  results: string[] | null = null;
  private readonly stored = new Map<string, Answer>();
  private readonly readers = new Set<() => void>();

  client(options: Partial<ConnectOptions> = {}): LogClient {
    const endpoints = new Endpoints(['http://a', 'http://b', 'http://c']);
    endpoints.prefer('http://a');
    const requests = new NodeRequests(endpoints, undefined, 20_000, (url, request) =>
      this.send(new URL(url), request),
    );
    return new LogClient({ endpoints: endpoints.urls, ...options }, requests);
  }

  of(kind: Sent['kind']): Sent[] {
    return this.sent.filter((request) => request.kind === kind);
  }

  /** Each log as `put key value` or `delete key`. */
  get writes(): string[] {
    return this.logs.map(({ kv = 'append', log }) => `${kv} ${log.key} ${log.value.value}`.trim());
  }

  write(key: string, value: string, kv?: 'put' | 'delete'): LogEntry {
    const ttl = kv === 'put' && { ttlMs: 1000 };
    const log = { key, value: { value, nonce: 0 } };
    const entry = {
      index: this.logs.length + 1,
      term: 1,
      hash: '',
      createdAt: 5,
      log,
      ...(kv && { kv }),
      ...ttl,
    };
    this.logs.push(entry);
    for (const wake of this.readers) wake();
    return entry;
  }

  private pairOf(key: string): LogEntry | null {
    const last = this.logs.findLast(({ kv, log }) => kv !== undefined && log.key === key);
    return last?.kv === 'put' ? last : null;
  }

  private send(url: URL, { headers, body: text = '', reconnects = false }: OutgoingRequest): Transfer {
    const lines = text.split('\n').flatMap((line) => (line === '' ? [] : (JSON.parse(line) as Body)));
    const request = {
      kind: kindOf(url, lines[0]),
      node: url.host,
      body: lines[0] ?? {},
      at: performance.now(),
      reconnects,
      isOpen: true,
    };
    this.sent.push(request);
    const fate = this.fate(request);
    const abort = (): void => void (request.isOpen = false);
    if (fate === 'down') return { head: Promise.reject(new NotSent('refused')), read: never, abort };
    if (fate === 'frozen') return { head: never(), read: never, abort };
    const answerTo = (body: Body): Answer =>
      typeof fate === 'object'
        ? [fate.status, { code: fate.code, detail: fate.code, message: fate.code }]
        : this.answer(
            request.kind,
            url,
            body,
            `${headers['mokka-session']} ${body.nonce ?? headers['mokka-nonce']}`,
          );
    const areLines = headers['content-type'] === 'application/x-ndjson';
    const [status, content] = areLines ? [200, {}] : answerTo(request.body);
    const pieces = [
      areLines ? lines.map((line) => lineOf(answerTo(line))).join('') : JSON.stringify(content),
    ];
    const all: Record<string, string> = { 'mokka-since': `${this.identity}-1`, 'mokka-role': 'leader' };
    const head = { status, header: (name: string) => all[name] ?? null };
    const read = (): Promise<string | null> => {
      request.isOpen = pieces.length > 0;
      return Promise.resolve(pieces.shift() ?? null);
    };
    const isStream = request.kind === 'follow' && status === 200;
    const ms = typeof fate === 'number' ? fate : 0;
    return {
      head: ms === 0 ? Promise.resolve(head) : new Promise((resolve) => setTimeout(resolve, ms, head)),
      read: isStream ? this.streamOf(url.searchParams) : read,
      abort,
    };
  }

  private streamOf(query: URLSearchParams): () => Promise<string> {
    let next = Number(query.get('from'));
    return async () => {
      for (;;) {
        const entry = this.logs.find(({ index, log }) => index >= next && log.key === query.get('key'));
        next = (entry?.index ?? next - 1) + 1;
        if (entry !== undefined) return `${JSON.stringify(entry)}\n`;
        await new Promise<void>((resolve) => this.readers.add(resolve));
      }
    };
  }

  private resultsOf({ pairs = [] }: Body): string[] {
    return (
      this.results ??
      pairs.map(({ key, index }) => (this.pairOf(key)?.index === index ? 'renewed' : 'changed'))
    );
  }

  private answer(kind: Sent['kind'], url: URL, body: Body, name: string): Answer {
    const index = this.logs.length;
    const problem = (status: number, code: string, more = {}): Answer => [
      status,
      { code, detail: code, message: code, ...more },
    ];
    if ((body.identity ?? this.identity) !== this.identity) return problem(409, 'POSITION_FOREIGN');
    if (kind === 'get') {
      const key = url.searchParams.get('key') ?? '';
      const pair = this.pairOf(key);
      const pairs =
        pair === null
          ? []
          : [{ key, value: pair.log.value.value, index: pair.index, createdAt: 5, ttlMs: pair.ttlMs }];
      return [200, { pairs, next: null, index }];
    }
    if (kind === 'renew') return [200, { results: this.resultsOf(body) }];
    const known = this.stored.get(name);
    if (kind === 'commit' && known !== undefined) return known;
    for (const [condition, { key, ifIndex, ifNoLogAfter = Infinity }] of (body.conditions ?? []).entries()) {
      const hasChanged =
        this.floor > ifNoLogAfter || this.logs.slice(ifNoLogAfter).some(({ log }) => log.key === key);
      if (hasChanged || (ifIndex !== undefined && this.pairOf(key)?.index !== ifIndex))
        return problem(412, 'CONDITION_FAILED', { lastIndex: index, condition, key, final: true });
    }
    if (kind !== 'commit') return [200, { index }];
    const answer: Answer = [
      201,
      { logs: body.logs?.map(({ key, value, kv }) => this.write(key, value, kv)) },
    ];
    this.stored.set(name, answer);
    return answer;
  }
}

function kindOf({ pathname, searchParams }: URL, body: Body | undefined): Sent['kind'] {
  const byPath = { '/v1/kv': 'get', '/v1/renew': 'renew', '/v1/read': 'check', '/readyz': 'probe' } as const;
  if (pathname in byPath) return byPath[pathname as keyof typeof byPath];
  if (searchParams.has('follow')) return 'follow';
  return body === undefined ? 'since' : body.logs === undefined ? 'append' : 'commit';
}

function lineOf([status, content]: Answer): string {
  return `${JSON.stringify(status < 400 ? { result: content } : { error: content })}\n`;
}

function never(): Promise<never> {
  return new Promise(() => undefined);
}
