import type { Random } from '../../support/Random';

interface Line {
  key: string;
  value: string;
  nonce?: number;
  idempotencyKey?: string;
  ifLast?: number;
}

type Result = { index: number } | { code: string; lastIndex?: number };

const STATUSES: Record<string, number> = {
  CONDITION_FAILED: 412,
  TOO_LARGE: 413,
  BUSY: 503,
  NO_LEADER: 503,
  UNKNOWN_OUTCOME: 504,
  STORE_FULL: 507,
};

const ENTRY_FIELDS = { term: 1, hash: '', createdAt: 0 };

export const ENDPOINTS = ['http://0.test', 'http://1.test', 'http://2.test'];

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * Three nodes behind a `fetch`, which promise no more than docs/http.md. A request goes on after its client
 * has given it up, and after UNKNOWN_OUTCOME. So its logs may be stored long after later requests. Use it
 * with fake timers.
 */
export class ModelCluster {
  readonly log: string[] = [];
  /** The values in each request. */
  readonly requests: string[][] = [];
  leader = 0;
  private readonly indexes = new Map<string, number>();

  /** @param faults of a thousand requests, how many get each kind of fault; lines get a tenth of that */
  constructor(
    private readonly random: Random,
    private readonly faults = 0,
  ) {}

  readonly fetch: typeof fetch = async (url, init) => {
    const { random, faults } = this;
    const node = ENDPOINTS.indexOf(new URL(url as string).origin);
    if (random.perMille(faults)) this.leader = random.below(3);
    if (random.perMille(faults)) throw new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } });
    if (new URL(url as string).pathname === '/readyz')
      return new Response('', { status: faults === 0 ? 503 : 200 });
    const answer = this.serve(node, new Headers(init?.headers), init?.body as string);
    if (random.perMille(faults)) throw new TypeError('fetch failed', { cause: { code: 'ECONNRESET' } });
    return random.perMille(faults / 2) ? new Promise(() => undefined) : answer;
  };

  private async serve(node: number, headers: Headers, body: string): Promise<Response> {
    const role = { 'mokka-role': node === this.leader ? 'leader' : 'follower' };
    const respond = (status: number, text: string) =>
      new Response(text, {
        status,
        headers: { 'mokka-since': `mark-${this.log.length}`, ...(status < 300 ? role : {}) },
      });
    const problem = (status: number, fields: object) =>
      respond(status, JSON.stringify({ detail: 'no', ...fields }));
    const session = headers.get('mokka-session');
    if (headers.get('content-type') === 'application/json') {
      const ifLast = headers.get('mokka-if-last');
      const line = { ...(JSON.parse(body) as Line), ...(ifLast === null ? {} : { ifLast: Number(ifLast) }) };
      const name = headers.get('idempotency-key') ?? `${session} ${headers.get('mokka-nonce')}`;
      const [result = { code: 'BUSY' }] = await this.append([{ ...line, idempotencyKey: name }], null);
      return 'index' in result
        ? respond(201, JSON.stringify({ ...result, ...ENTRY_FIELDS }))
        : problem(STATUSES[result.code] ?? 500, result);
    }
    if (body === '') return respond(200, '');
    expect(headers.get('prefer')).toContain('ordered');
    const lines = body
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as Line);
    const skips = headers.get('prefer')?.includes('conflicts=skip');
    const answers = (await this.append(lines, session, skips)).map((result) =>
      'index' in result
        ? { ok: true, result: { ...result, ...ENTRY_FIELDS } }
        : { ok: false, error: { message: 'no', ...result } },
    );
    return respond(200, answers.map((answer) => `${JSON.stringify(answer)}\n`).join(''));
  }

  /** Resolves with the answers. After UNKNOWN_OUTCOME the remaining lines are still tried. */
  private append(lines: Line[], session: string | null, skipsConflicts = false): Promise<Result[]> {
    const { random, faults } = this;
    this.requests.push(lines.map(({ value }) => value));
    return new Promise((resolve) => {
      const results: Result[] = [];
      const end = (code: string) => resolve(lines.map((_, at) => results[at] ?? { code }));
      void (async () => {
        await pause(1);
        for (const line of lines) {
          if (random.perMille(faults / 10)) end('UNKNOWN_OUTCOME');
          if (random.perMille(faults / 3)) await pause(random.pick([1, 100, 3000, 30_000]));
          const result = this.store(line, line.idempotencyKey ?? `${session} ${line.nonce}`);
          results.push(result);
          if ('code' in result && !(skipsConflicts && (result.lastIndex ?? 0) > (line.ifLast ?? 0))) break;
        }
        end('BUSY');
      })();
    });
  }

  private store({ value, ifLast }: Line, name: string): Result {
    const { log, random } = this;
    const known = this.indexes.get(name);
    if (known !== undefined) return { index: known };
    if (value.startsWith('too large')) return { code: 'TOO_LARGE' };
    if (ifLast !== undefined && ifLast !== log.length)
      return { code: 'CONDITION_FAILED', lastIndex: log.length };
    if (random.perMille(this.faults / 5)) return { code: random.pick(['BUSY', 'NO_LEADER', 'STORE_FULL']) };
    this.indexes.set(name, log.push(value));
    return { index: log.length };
  }
}
