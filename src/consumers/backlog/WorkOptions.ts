import type { Progress } from '../../shared/consumers/records';
import { RETRY_MS, type RetryPauses, type WorkRequest } from '../../shared/consumers/work';
import { DueTimes } from './DueTimes';

/** The options that a consumer's workers have together. Only this class sets its fields. */
export class WorkOptions {
  /** These two are those of the newest worker that gives them. */
  retryMs: RetryPauses = RETRY_MS;
  dueTimes: DueTimes;
  /** That of the newest worker. */
  maxAttempts = Infinity;
  /** The calls that may run at once. */
  slots = 0;
  /** The events that the workers may ask for next. */
  wanted = 0;

  constructor(
    { minAgeMs = 0, waits }: Pick<Progress, 'minAgeMs' | 'waits'>,
    private readonly log: { readonly committedLogNumber: number },
  ) {
    this.dueTimes = new DueTimes(minAgeMs, log, waits?.known);
  }

  /** Takes the last request of each worker that works, the oldest worker first. */
  update(requests: readonly WorkRequest[]): void {
    let { minAgeMs } = this.dueTimes;
    this.slots = this.wanted = 0;
    this.maxAttempts = requests.at(-1)?.maxAttempts ?? Infinity;
    for (const { concurrency, batch = 1, ahead, minAgeMs: age, retryMs } of requests) {
      minAgeMs = age ?? minAgeMs;
      this.retryMs = retryMs ?? this.retryMs;
      this.slots += concurrency;
      this.wanted += concurrency * batch + ahead;
    }
    if (minAgeMs !== this.dueTimes.minAgeMs)
      this.dueTimes = new DueTimes(minAgeMs, this.log, this.dueTimes.known);
  }
}
