import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type {
  Db,
  HistoryOptions,
  MemberApi,
  MemberStatus,
  NodeInfo,
  NodeTransactions,
  PageFollowOptions,
  PageOptions,
  PushOptions,
  ServedNode,
  StoredHistory,
  StoredPage,
  StoredPages,
  Transaction,
  Trimmed,
} from '../../../src/api';
import type { HttpSettings } from '../../../src/config/HttpSettings';
import {
  buildEntry,
  hasKey,
  hasKeyPrefix,
  toLogEntry,
  type Entry,
  type LogEntry,
} from '../../../src/entry/Entry';
import { encodePayload, keyBytes, type PairWrite, type RunPosition } from '../../../src/entry/payload';
import {
  ConditionFailedError,
  RequestError,
  TrimmedError,
  type RequestErrorCode,
} from '../../../src/shared/requestErrors';
import { type Scope, formatTokenFile, hashToken } from '../../../src/http/access/tokenFile';
import type { HttpNode } from '../../../src/http/contract/Route';
import { openHttp, type HttpOptions, type OpenHttp } from '../../../src/http/openHttp';
import { READERS_MAX } from '../../../src/limits/reads';
import type { FollowedLogs } from '../../../src/mokka/requests/FollowedPages';
import { keyFilterOf } from '../../../src/mokka/requests/keyFilter';
import { allCandidates } from './allCandidates';
import { Subscriptions } from '../../../src/mokka/requests/Subscriptions';
import { CALM_INFO } from './calmInfo';
import { NO_CONSUMERS, unused } from './unused';

/** Logs that one step of a search for a key covers. */
const STEP_LOGS = 1000;

/** A log in memory that answers as a node does, and fails as a test says. */
export class FakeHttpNode implements HttpNode, ServedNode {
  readonly stored: Entry[] = [];
  readonly pushes: { key: string; options: PushOptions }[] = [];
  /** The number of calls of `follow`. */
  follows = 0;
  /** The code with which the next pushes are refused. */
  fails: RequestErrorCode | null = null;
  /** While set, pushes wait for it. */
  held: Promise<void> | null = null;
  info: NodeInfo = CALM_INFO;
  readonly status: MemberStatus = {
    node: 0,
    address: 'tcp://127.0.0.1:1/00',
    role: 'leader',
    reachable: true,
    behind: 0,
    clockOffset: 0,
  };
  readonly served = this;
  memberApi: MemberApi = { getMembers: unused, changeMembers: unused };
  orderedApi: ServedNode['orderedApi'] = { leads: true, sequence: () => this.logApi };
  readonly pairs = { get: unused, getMany: unused, page: unused };
  readonly transactions: NodeTransactions = {
    transact: (transaction) => this.logApi.transact(transaction),
    check: unused,
    latest: async (key) => {
      const { entries } = await this.storedLogs.history(key, { limit: 1 });
      return { found: entries[0] ?? null, index: this.stored.length };
    },
  };
  readonly renewals = { renew: unused };
  erasures: ServedNode['erasures'] = { erase: unused };
  readonly consumers = NO_CONSUMERS;
  readonly backedUpLog = unused;
  addWarning: HttpNode['addWarning'] = () => undefined;
  /** Index of the last trimmed log. */
  floor = 0;
  /** Whether `key` and `keyPrefix` have no effect, as behind a proxy that drops them. */
  ignoresKeys = false;
  /** The `from` of each page. */
  readonly pagesFrom: number[] = [];
  private readonly known = new Map<string, LogEntry>();
  private readonly followed = {
    committedLogNumber: 0 as number,
    readFrom: (index, maxBytes, count) => {
      this.checkFloor(index);
      let bytes = 0;
      const all = this.stored.slice(index - 1, index - 1 + count);
      return all.filter((entry, at) => (bytes += entry.bytes.length) <= maxBytes || at === 0);
    },
    candidates: allCandidates,
    readOfKey: (key, index) => {
      this.checkFloor(index);
      const step = this.stored.slice(index - 1, index - 1 + STEP_LOGS);
      return { entries: step.filter((entry) => hasKey(entry, key)), next: index + step.length };
    },
  } satisfies FollowedLogs;
  private readonly followers = new Subscriptions(this.followed);

  /** Returns the index as the floor, and trims nothing. */
  readonly trim = (index: number): Promise<Trimmed> => Promise.resolve({ floor: index });

  readonly logApi = {
    since: 'mark-0' as string | null,
    push: async (
      key: string,
      { value, nonce = 7 }: { value: string; nonce?: number },
      options: PushOptions = {},
    ): Promise<LogEntry> => {
      this.pushes.push({ key, options });
      await this.held;
      if (this.fails !== null) throw new RequestError(this.fails, `it fails: ${this.fails}`);
      const name = `${options.session ?? ''}/${nonce}`;
      const before = options.session === undefined ? undefined : this.known.get(name);
      if (before !== undefined) return before;
      if (options.ifLast !== undefined && options.ifLast !== this.stored.length)
        throw new ConditionFailedError(this.stored.length, 'another last log');
      if (options.ifKeyLast !== undefined) {
        const lastOfKey = this.log.findLast(({ log }) => log.key === key)?.index ?? 0;
        if (options.ifKeyLast !== lastOfKey)
          throw new ConditionFailedError(lastOfKey, 'another last log of this key');
      }
      const entry = this.add(key, value, nonce);
      this.known.set(name, entry);
      return entry;
    },
    /** Ignores the conditions. */
    transact: ({ logs }: Transaction): Promise<LogEntry[]> => Promise.resolve(this.addTransaction(logs)),
  };

  add(key: string, value: string, nonce = 7): LogEntry {
    const entry = this.store(key, value, nonce);
    this.commit();
    return entry;
  }

  addTransaction(logs: Transaction['logs']): LogEntry[] {
    const entries = logs.map(({ key, value, kv }, position) =>
      this.store(key, value, 7, kv, { position, count: logs.length }),
    );
    this.commit();
    return entries;
  }

  private store(key: string, value: string, nonce: number, kv?: PairWrite, run?: RunPosition): LogEntry {
    const index = this.stored.length + 1;
    const payload = encodePayload({ id: { session: '00000000000000aa', nonce }, key, value, kv, run });
    const header = { index, term: 1, logNumber: index, createdAt: 1 };
    const entry = buildEntry(header, payload, this.stored.at(-1) ?? null);
    this.stored.push(entry);
    return toLogEntry(entry);
  }

  private commit(): void {
    const index = this.stored.length;
    this.logApi.since = `mark-${index}`;
    this.followed.committedLogNumber = index;
    this.followers.committedTo(index);
  }

  /** Takes all slots for readers but this many. */
  leaveSlots(count: number): void {
    for (let slot = count; slot < READERS_MAX; slot++) this.followers.reserve();
  }

  private checkFloor(index: number): void {
    if (index <= this.floor) throw new TrimmedError(this.floor);
  }

  get log(): LogEntry[] {
    return this.stored.map(toLogEntry);
  }

  getDb(): Db {
    return {
      getEntry: () => ({
        get: (index) => Promise.resolve(this.log[index - 1] ?? null),
        latest: () => Promise.reject(new Error('the server must use storedLogs')),
        history: () => Promise.reject(new Error('the server must use storedLogs')),
      }),
      getState: () => ({
        getInfo: () => Promise.resolve(this.info),
        getStatus: () => Promise.resolve([this.status]),
      }),
    };
  }

  readonly storedLogs = {
    get: async (index: number): Promise<Entry | null> => {
      await Promise.resolve();
      this.checkFloor(index);
      return this.stored[index - 1] ?? null;
    },
    page: async ({ from = 1, limit = 1000, ...keys }: PageOptions = {}): Promise<StoredPage> => {
      await Promise.resolve();
      this.checkFloor(from);
      this.pagesFrom.push(from);
      const filter = this.ignoresKeys ? null : keyFilterOf(keys);
      const selects = (entry: Entry): boolean =>
        filter === null || (filter.isPrefix ? hasKeyPrefix : hasKey)(entry, filter.bytes);
      const entries = this.stored
        .slice(from - 1)
        .filter(selects)
        .slice(0, limit);
      const upToDate = entries.length < limit;
      const last = upToDate ? this.stored.length : (entries.at(-1)?.logNumber ?? 0);
      return { entries, next: Math.max(from, last + 1), upToDate };
    },
    history: (
      key: string,
      { limit = 1000, before = Infinity }: HistoryOptions = {},
    ): Promise<StoredHistory> => {
      const bytes = keyBytes(key);
      const all = this.stored.filter((entry) => entry.logNumber < before && hasKey(entry, bytes)).reverse();
      const entries = all.slice(0, limit);
      const next = entries.length < all.length ? (entries.at(-1)?.logNumber ?? null) : null;
      return Promise.resolve({ entries, next, ...(this.floor > 0 && { floor: this.floor }) });
    },
    follow: (options?: PageFollowOptions): StoredPages => {
      this.follows++;
      return this.followers.followPages(
        this.ignoresKeys ? { ...options, key: undefined, keyPrefix: undefined } : options,
      );
    },
    takePlace: () => this.followers.reserve(),
  };
}

/** An HTTP server for a fake node, with a token for each scope, whose text is `token-of-` and the scope. */
export class TestServer {
  private constructor(
    readonly node: FakeHttpNode,
    readonly server: OpenHttp,
    readonly directory: string,
    readonly tokensFile: string,
  ) {}

  static async open(settings: Partial<HttpSettings> = {}, options: HttpOptions = {}): Promise<TestServer> {
    const node = new FakeHttpNode();
    const directory = mkdtempSync(join(tmpdir(), 'mokka-http-'));
    const tokensFile = join(directory, 'tokens.json');
    writeTokens(tokensFile, ['read', 'append', 'admin']);
    const server = await openHttp(node, { port: 0, tokensFile, ...settings }, options);
    return new TestServer(node, server, directory, tokensFile);
  }

  /** Sends a request with the token that has all scopes, unless `headers` say otherwise. */
  fetch(path: string, { headers, ...init }: RequestInit = {}): Promise<Response> {
    const all = {
      authorization: 'Bearer token-of-admin',
      ...(headers as Record<string, string> | undefined),
    };
    return fetch(`${this.server.address}${path}`, { ...init, headers: all });
  }

  post(body: unknown, headers: Record<string, string> = {}): Promise<Response> {
    return this.fetch('/v1/log', {
      method: 'POST',
      body: typeof body === 'string' ? body : JSON.stringify(body),
      headers: { 'content-type': 'application/json', ...headers },
    });
  }

  /** Resolves when `follow` was called this many times. */
  async followed(times: number): Promise<void> {
    while (this.node.follows < times) await new Promise(setImmediate);
  }

  async close(): Promise<void> {
    await this.server.stop(0);
    await this.server.stop(0);
    rmSync(this.directory, { recursive: true });
  }
}

export function writeTokens(path: string, scopes: readonly Scope[]): void {
  const tokens = scopes.map((scope) => ({
    sha256: hashToken(`token-of-${scope}`).toString('hex'),
    scopes: [scope],
  }));
  writeFileSync(path, formatTokenFile(tokens), { mode: 0o600 });
}
