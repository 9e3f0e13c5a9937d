import { isDeepStrictEqual } from 'node:util';
import type { PairChange } from '../../../../src/client';
import type { Program } from '../Program';

/** One watch never goes back, has the cluster's pairs at each mark, and gets each change in time. */
export class WatchChecks {
  /** Since when the watch waits for its next item, ms; Infinity while it does other work. */
  waitsSince: number;
  private readonly pairs = new Map<string, number>();
  /** The index of each key's last item. */
  private readonly latest = new Map<string, number>();
  /** The highest index whose pairs it has had, or that of its call. */
  private reached: number;
  private hasBeenReady = false;
  /** The ends of the transactions whose changes have come with `more` since the last item without it. */
  private readonly group = new Set<number>();
  /** Whether the last changes were of several transactions. Only the differences before a mark may be. */
  private needsReady = false;

  constructor(
    private readonly program: Program,
    private readonly prefix: string,
    /** The only key that it watches, without the prefix. */
    private readonly key: string | undefined,
  ) {
    this.waitsSince = program.process.now();
    this.reached = program.world.logs.last;
  }

  got(change: PairChange): void {
    const { index } = change;
    if (change.type === 'ready') {
      if (this.group.size > 0) this.wrongGroup(`gets the mark ${index} after a change with more`);
      this.hasBeenReady = true;
      this.needsReady = false;
      if (!this.hasPairsOf(index))
        this.violated(`has ${JSON.stringify([...this.pairs])} at the mark ${index}`);
      this.reached = Math.max(this.reached, index);
      return;
    }
    const key = this.prefix + change.key;
    if (index <= (this.latest.get(key) ?? 0)) this.violated(`goes back to log ${index} of ${key}`);
    this.latest.set(key, index);
    if (change.type === 'put') {
      if (this.program.world.logs.indexOf(change.value) !== index)
        this.violated(`gets ${change.value} as log ${index}`);
      this.pairs.set(key, index);
    } else if (!this.pairs.delete(key)) this.violated(`deletes ${key}, which it lacks`);
    if (this.hasPairsOf(index)) this.reached = Math.max(this.reached, index);
    if (this.hasBeenReady) this.checkGroup(change);
  }

  private checkGroup({ index, more }: PairChange): void {
    const { logs } = this.program.world;
    if (this.needsReady) this.wrongGroup(`has got several transactions as one, before log ${index}`);
    this.group.add(logs.all[index - 1]?.runEnd ?? 0);
    if (more === true) return;
    if (!logs.hasHad(index, (at) => this.hasPairsOf(at)))
      this.wrongGroup(`has a part of a transaction at log ${index}, which has no more`);
    this.needsReady = this.group.size > 1;
    this.group.clear();
  }

  private wrongGroup(words: string): void {
    this.program.process.violated(`Transactions: a watch ${words}`);
  }

  readonly inTime = (): void => {
    const { logs, times, profile } = this.program.world;
    // A stream may fail, and then the read after a trim.
    const within = profile.logWithin + profile.callWithin;
    for (const { index, kv, at } of logs.all.slice(this.reached)) {
      if (times.since(Math.max(this.waitsSince, at)) <= within) return;
      if (kv !== null && !this.hasPairsOf(index))
        this.violated(`has not got log ${index} within ${within} ms`);
      this.reached = index;
    }
  };

  private hasPairsOf(index: number): boolean {
    const all = [...this.program.world.logs.pairsAt(index)];
    const watched = all.filter(([key]) => this.key === undefined || key === this.prefix + this.key);
    return isDeepStrictEqual(this.pairs, new Map(watched));
  }

  private violated(words: string): void {
    this.program.process.violated(`Pairs: a watch ${words}`);
  }
}
