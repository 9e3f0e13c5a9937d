import { theConsumer } from '../client/consumers/consumerErrors';
import { CONSUMERS_PREFIX } from '../client/consumers/records';
import { RequestError } from '../errors';
import { NAMED_CONSUMERS_MAX, NEEDED_AGE_MS_MAX } from '../limits/consumers';
import type { GuardedNode, TrimGuard } from '../mokka/requests/KeptLogs';
import { noSuchLog } from '../mokka/requests/TrimRequests';
import { BackgroundRead } from './BackgroundRead';
import { readConsumers } from './readConsumers';

/** Keeps trims from removing the logs that consumers need. It reads their pairs only when a trim is due. */
export class ConsumerGuard implements TrimGuard {
  /** The result of `search`, until retention has taken it. */
  private found: { readonly needed: number; readonly at: number } | null = null;
  private readonly search = new BackgroundRead(async () => {
    const { needed } = await this.earliest();
    this.found = { needed, at: performance.now() };
  });
  /** The first trimmed log for which `warnings` has not run. If its read fails, the next trim retries. */
  private unreported = Infinity;
  private readonly warnings = new BackgroundRead(() => this.logPassed());

  constructor(private readonly node: GuardedNode) {}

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
    const names: string[] = [];
    let count = 0;
    const earliest = await this.earliest((name, needed) => {
      if (needed <= logNumber && ++count <= NAMED_CONSUMERS_MAX) names.push(JSON.stringify(name));
    });
    const { floor, committedLogNumber } = this.node.reads;
    const safe = Math.max(floor.logNumber, earliest.needed - 1);
    if (logNumber <= safe) return;
    if (logNumber > committedLogNumber) throw noSuchLog(logNumber);
    const rest = count > names.length ? ', …' : '';
    const all = count === 1 ? '' : `, which passes ${count} consumers (${names.join(', ')}${rest})`;
    throw new RequestError(
      'CHANGE_REFUSED',
      `${theConsumer(earliest)} still needs log ${safe + 1}, so nothing was trimmed; the highest safe index is ${safe}: let the consumer catch up, remove it, or trim with force${all}`,
    );
  }

  trimmedFrom(logNumber: number): void {
    if (!this.mayKeepLogs) return;
    this.unreported = Math.min(this.unreported, logNumber);
    void this.warnings.run();
  }

  /** @param visit gets each consumer that needs a log */
  private async earliest(
    visit?: (name: string, needed: number) => void,
  ): Promise<{ readonly name: string; readonly needed: number }> {
    let earliest = { name: '', needed: Infinity };
    for await (const { name, needed } of readConsumers(this.node.reads, CONSUMERS_PREFIX)) {
      if (needed === null) continue;
      visit?.(name, needed);
      if (needed < earliest.needed) earliest = { name, needed };
    }
    return earliest;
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
