import { NEEDED_AGE_MS_MAX, RECENT_WAIT_MS } from '../limits/consumers';
import type { RecentFirstKept } from '../mokka/requests/KeptLogs';
import { waitAtMost } from '../system/waitAtMost';
import { BackgroundRead } from './records/BackgroundRead';
import { readPassed } from './passedConsumers';
import type { Reads } from './records/readConsumers';

/** The first log that a consumer needs, for `info`. Probes call that too, so all callers share one read. */
export class RecentNeeded implements RecentFirstKept {
  pending: Promise<void> | null = null;
  private last = { needed: Infinity, at: -Infinity };
  private readonly refresh = new BackgroundRead(async () => {
    const read = this.read();
    this.pending = waitAtMost(RECENT_WAIT_MS, Promise.allSettled([read])).then(() => {
      this.pending = null;
    });
    await read;
  });

  constructor(private readonly reads: Reads) {}

  request(): number | null {
    if (performance.now() - this.last.at <= NEEDED_AGE_MS_MAX) return this.last.needed;
    void this.refresh.run();
    return null;
  }

  private async read(): Promise<void> {
    const { needed } = await readPassed(this.reads, Infinity);
    this.last = { needed, at: performance.now() };
  }
}
