import { connect, type LogClient, type LogEntry, type Pair } from '../../src/client';
import { all } from '../support/all';
import type { HttpCluster } from '../support/cluster/HttpCluster';

const NODES = [0, 1, 2];
/** Each key is written many times. */
const KEYS = 11;
/** Every fourth change is a delete. */
const DELETE_EVERY = 4;
/** How long a call may take, ms; generous, since test machines are shared. */
const DEADLINE_MS = 120_000;

/** A program that puts and deletes pairs, each on the condition that the pair is as the program left it. */
export class PairWriter {
  /** All logs that were answered. */
  readonly stored: LogEntry[] = [];
  private readonly expected = new Map<string, Pair>();
  private changes = 0;
  private readonly log: LogClient;

  /** @param level with 3, every second change is a transaction, which puts a pair with a TTL */
  constructor(
    private readonly http: HttpCluster,
    private readonly level = 2,
  ) {
    this.log = this.clientAt(NODES);
  }

  /** Makes one change. The first one raises the cluster's level. */
  async change(): Promise<void> {
    const count = ++this.changes;
    const [key, value] = [`pair-${count % KEYS}`, String(count)];
    const condition = { ifIndex: this.expected.get(key)?.index ?? 0 };
    if (this.level === 3 && count % 2 === 1) await this.transact(key, value);
    else if (count % DELETE_EVERY === 0) {
      this.stored.push(await this.log.kv().delete(key, condition));
      this.expected.delete(key);
    } else {
      const put = await this.log.kv().put(key, value, condition);
      this.stored.push(put);
      this.expected.set(key, { key, value, index: put.index });
    }
  }

  /** Makes changes until `work` ends, with `pace` between them. Then each node must have exactly the pairs that they leave. */
  async during(work: Promise<void>, pace: () => Promise<void>): Promise<void> {
    let hasEnded = false;
    const write = async (): Promise<void> => {
      while (!hasEnded) await this.change().then(pace);
    };
    const results = await Promise.allSettled([work.finally(() => (hasEnded = true)), write()]);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
    const expected = [...this.expected.values()].sort((one, other) => (one.key < other.key ? -1 : 1));
    for (const node of NODES) expect(await all(this.clientAt([node]).kv().list())).toEqual(expected);
  }

  private async transact(key: string, value: string): Promise<void> {
    const ttlMs = 86_400_000;
    const { logs } = await this.log.transaction(async (tx) => {
      expect(await tx.kv().get(key)).toEqual(this.expected.get(key) ?? null);
      tx.kv().put(key, value, { ttlMs });
      tx.append('changed', value);
    });
    this.stored.push(...logs);
    const [{ index, createdAt }] = logs as [LogEntry, LogEntry];
    this.expected.set(key, { key, value, index, ttlMs, createdAt });
  }

  private clientAt(nodes: readonly number[]): LogClient {
    const endpoints = nodes.map((node) => `http://127.0.0.1:${this.http.portOf(node)}`);
    return connect({ endpoints, token: this.http.token, deadline: DEADLINE_MS });
  }
}
