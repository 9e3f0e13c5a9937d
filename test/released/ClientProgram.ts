import type { LogClient, LogEntry, Pair } from '../../src/client';
import { all } from '../support/all';
import type { HttpCluster } from '../support/cluster/HttpCluster';
import { clientIn, type Release } from './Release';

const NODES = [0, 1, 2];
/** Each key is written many times. */
const KEYS = 11;
/** Every fourth write is a delete. */
const DELETE_EVERY = 4;
/** How long a call may take, ms; generous, since test machines are shared. */
const DEADLINE_MS = 120_000;

/** A program with the client of one release. It follows the log, and makes one write after the other. */
export class ClientProgram {
  /** All logs that were answered. */
  readonly stored: LogEntry[] = [];
  private readonly log: LogClient;
  /** The prefix of its keys. */
  private readonly prefix: string;
  private readonly pairs = new Map<string, Pair>();
  private writes = 0;

  /**
   * @param usesPairs whether it puts and deletes pairs, each on the condition that the pair is as it left it.
   * Every second write is then a transaction, which puts a pair with a TTL. Otherwise it only appends.
   */
  constructor(
    private readonly http: HttpCluster,
    private readonly release: Release,
    private readonly usesPairs: boolean,
  ) {
    this.log = this.clientAt(NODES);
    this.prefix = `${release.version}/`;
  }

  /** Makes writes until `work` ends, with `pace` between them. */
  async writeDuring(work: Promise<unknown>, pace: () => Promise<void>): Promise<void> {
    const ended = new AbortController();
    const end = () => ended.abort();
    work.then(end, end);
    while (!ended.signal.aborted) await this.write().then(pace);
  }

  /**
   * Follows the log from its beginning up to the first log with this key. Resolves with the hashes of the
   * logs.
   */
  async followUpTo(key: string): Promise<string[]> {
    const hashes: string[] = [];
    for await (const { hash, log } of this.log.follow({ from: 1 })) {
      hashes.push(hash);
      if (log.key === key) break;
    }
    return hashes;
  }

  /** Each node must have exactly the pairs that the writes have left. */
  async expectPairs(): Promise<void> {
    const expected = [...this.pairs.values()].sort((one, other) => (one.key < other.key ? -1 : 1));
    for (const node of NODES)
      expect(await all(this.clientAt([node]).kv(this.prefix).list())).toEqual(expected);
  }

  close(): Promise<void> {
    return this.log.close();
  }

  private async write(): Promise<void> {
    const count = ++this.writes;
    const key = `pair-${count % KEYS}`;
    const value = String(count);
    const pairs = this.log.kv(this.prefix);
    const condition = { ifIndex: this.pairs.get(key)?.index ?? 0 };
    if (!this.usesPairs) this.stored.push(await this.log.append(this.prefix, value));
    else if (count % 2 === 1) await this.transact(key, value);
    else if (count % DELETE_EVERY === 0) {
      this.stored.push(await pairs.delete(key, condition));
      this.pairs.delete(key);
    } else {
      const put = await pairs.put(key, value, condition);
      this.stored.push(put);
      this.pairs.set(key, { key, value, index: put.index });
    }
  }

  private async transact(key: string, value: string): Promise<void> {
    const ttlMs = 86_400_000;
    const { logs } = await this.log.transaction(async (tx) => {
      expect(await tx.kv(this.prefix).get(key)).toEqual(this.pairs.get(key) ?? null);
      tx.kv(this.prefix).put(key, value, { ttlMs });
      tx.append('changed', value);
    });
    this.stored.push(...logs);
    const [{ index, createdAt }] = logs as [LogEntry, LogEntry];
    this.pairs.set(key, { key, value, index, ttlMs, createdAt });
  }

  private clientAt(nodes: readonly number[]): LogClient {
    const endpoints = nodes.map((node) => `http://127.0.0.1:${this.http.portOf(node)}`);
    return clientIn(this.release).connect({ endpoints, token: this.http.token, deadline: DEADLINE_MS });
  }
}
