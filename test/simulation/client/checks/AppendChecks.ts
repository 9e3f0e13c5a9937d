import { RequestError } from '../../../../src/shared/requestErrors';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { MS } from '../ClientProcess';
import { TAGS, type CommittedLogs } from './CommittedLogs';

/** After these errors an append may be stored. */
export const DOUBTS: readonly string[] = ['UNKNOWN_OUTCOME', 'STALE_NONCE'];

/**
 * Without faults a log is sent at most this often. A client may take a slow node for a dead one, but only
 * once.
 */
export const SENDS_MAX = 2;

/** The clients of a schedule have learnt how slow it is after this many repeated bodies. */
const REPEATS_MAX = 10;

/**
 * A cluster with slow disks is stalled after so many ms without a commit. A client cannot tell a stall from
 * lost connections. So it may send a body once more.
 */
const STALL_MS = 3000;

/**
 * Each append is stored at most once, in its client's order, and never after a refusal. CommittedLogs finds a
 * second copy.
 */
export class AppendChecks {
  private tags = 0;
  private repeats = 0;
  private readonly orders: string[][] = [];
  private readonly succeeded = new Set<string>();
  private readonly refusals = new Map<string, string>();
  private readonly sends = new Map<string, number>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly logs: CommittedLogs,
    private readonly hasSlowDisks: boolean,
  ) {}

  /** Returns a function that makes tags. Those whose appends succeed must be in the log in that order. */
  newOrder(): () => string {
    const order: string[] = [];
    this.orders.push(order);
    return () => {
      const tag = `<${++this.tags}>`;
      order.push(tag);
      return tag;
    };
  }

  /** @param index if the client has returned one */
  stored(tag: string, index?: number): void {
    const found = this.logs.indexOf(tag);
    this.succeeded.add(tag);
    if (found === undefined || found !== (index ?? found))
      this.cluster.violated(
        `Once: ${tag} has succeeded as log ${index ?? '?'}, but is log ${found ?? 'none'}`,
      );
  }

  failed(tag: string, thrown: unknown): void {
    if (thrown instanceof RequestError && !DOUBTS.includes(thrown.code)) this.refused(tag, thrown);
  }

  refused(tag: string, { code, message }: RequestError): void {
    this.refusals.set(tag, `${code}: ${message}`);
  }

  /** Counts the logs of a body. Call it only if no node fails, and no append is refused. */
  sent(body: string): void {
    const tags: readonly string[] = body.match(TAGS) ?? [];
    if (tags.some((tag) => this.sends.has(tag)) && ++this.repeats > REPEATS_MAX)
      this.cluster.violated(`Slow is not dead: ${this.repeats} bodies are repeats`);
    const isStalled =
      this.hasSlowDisks && this.cluster.now / MS - (this.logs.all.at(-1)?.at ?? 0) >= STALL_MS;
    for (const tag of tags) {
      const sends = (this.sends.get(tag) ?? 0) + 1;
      this.sends.set(tag, sends);
      if (sends > SENDS_MAX + (isStalled ? 1 : 0))
        this.cluster.violated(`Slow is not dead: ${tag} is sent ${sends} times`);
    }
  }

  /** Call it when no request can arrive any more. */
  end(): void {
    const { cluster, logs } = this;
    for (const [tag, refusal] of this.refusals)
      if (logs.indexOf(tag) !== undefined)
        cluster.violated(`Refusal: ${tag} is stored, in spite of ${refusal}`);
    for (const order of this.orders) {
      let last = 0;
      for (const tag of order.filter((each) => this.succeeded.has(each))) {
        const index = logs.indexOf(tag) ?? 0;
        if (index < last)
          cluster.violated(`Order: ${tag} is log ${index}, and an earlier append is log ${last}`);
        last = index;
      }
    }
  }
}
