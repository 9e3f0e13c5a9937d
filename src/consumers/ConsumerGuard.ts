import type { PassedConsumers } from '../api';
import type { ErasureOrder } from '../entry/order';
import { theConsumer } from '../shared/consumers/consumerWords';
import { CONSUMERS_PREFIX } from '../shared/consumers/records';
import { RequestError } from '../shared/requestErrors';
import { NEEDED_AGE_MS_MAX } from '../limits/consumers';
import type { GuardedNode, TrimGuard } from '../mokka/requests/KeptLogs';
import { noSuchLog } from '../mokka/requests/TrimRequests';
import { BackgroundRead, nullIfRefused } from './records/BackgroundRead';
import { firstNeededOf } from './firstNeededOf';
import { nameConsumers, readPassed, readPassedInTime } from './passedConsumers';
import { readConsumers } from './records/readConsumers';
import { RecentNeeded } from './RecentNeeded';

/** Keeps trims from removing the logs that consumers need. It reads their pairs only on demand. */
export class ConsumerGuard implements TrimGuard {
  readonly recent: RecentNeeded;
  /** The result of `search`, until retention has taken it. */
  private found: { readonly needed: number; readonly at: number } | null = null;
  private readonly search = new BackgroundRead(async () => {
    // A consumer that begins after this read needs the logs from then on.
    const next = this.node.reads.committedLogNumber + 1;
    const { needed } = await readPassed(this.node.reads, Infinity);
    this.found = { needed: Math.min(needed, next), at: performance.now() };
  });
  /** The first trimmed log for which `warnings` has not run. If its read fails, the next trim retries. */
  private unreported = Infinity;
  private readonly warnings = new BackgroundRead(() => this.logPassed());

  constructor(private readonly node: GuardedNode) {
    this.recent = new RecentNeeded(node.reads);
  }

  get mayKeepLogs(): boolean {
    return this.node.reads.pairs.mayHave(CONSUMERS_PREFIX);
  }

  firstKept(): number | null {
    if (!this.mayKeepLogs) return Infinity;
    const { found } = this;
    this.found = null;
    if (found !== null && performance.now() - found.at <= NEEDED_AGE_MS_MAX) return found.needed;
    void this.search.run();
    return null;
  }

  async checkTrim(logNumber: number): Promise<void> {
    const passed = await readPassed(this.node.reads, logNumber);
    const { floor, committedLogNumber } = this.node.reads;
    const safe = Math.max(floor.logNumber, passed.needed - 1);
    if (logNumber <= safe) return;
    if (logNumber > committedLogNumber) throw noSuchLog(logNumber);
    const [name = ''] = passed.names;
    const all = passed.count === 1 ? '' : `, which passes ${nameConsumers(passed)}`;
    throw new RequestError('CHANGE_REFUSED', {
      cause: `${theConsumer({ name })} still needs log ${safe + 1}`,
      outcome: 'nothing was trimmed',
      advice: `the highest safe index is ${safe}: let the consumer catch up, retry or skip its dead or paused event, remove it, or trim with force${all}`,
    });
  }

  passedBy(logNumber: number): Promise<PassedConsumers | null> {
    return readPassedInTime(this.node.reads, logNumber);
  }

  async firstsKeptOf(orders: readonly ErasureOrder[]): Promise<number[] | null> {
    const { reads } = this.node;
    const firsts = orders.map(() => Infinity);
    try {
      for await (const consumer of this.mayKeepLogs ? readConsumers(reads, CONSUMERS_PREFIX) : [])
        for (const [at, order] of orders.entries())
          firsts[at] = Math.min(firsts[at] ?? 0, await firstNeededOf(reads, consumer, order));
      return firsts;
    } catch (thrown) {
      return nullIfRefused(thrown);
    }
  }

  trimmedFrom(logNumber: number): void {
    if (!this.mayKeepLogs) return;
    this.unreported = Math.min(this.unreported, logNumber);
    void this.warnings.run();
  }

  private async logPassed(): Promise<void> {
    const { reads, logger } = this.node;
    while (this.unreported <= reads.floor.logNumber) {
      const from = this.unreported;
      const floor = reads.floor.logNumber;
      for await (const { name, needed } of readConsumers(reads, CONSUMERS_PREFIX))
        if (needed !== null && needed >= from && needed <= floor)
          logger.warn(
            { event: 'consumer_passed', consumer: name, needed, floor },
            `a trim up to log ${floor} has passed ${theConsumer({ name })}, which needed log ${needed} at its last save: see mokka-cluster consumers`,
          );
      this.unreported = floor < reads.floor.logNumber ? floor + 1 : Infinity;
    }
  }
}
