import type { Entry } from '../../entry/Entry';
import { DUE_CHECK_MS, KNOWN_ENDS_MAX } from '../../limits/work';
import type { SavedWaits } from '../../shared/consumers/records';

/**
 * Decides when an event has reached `minAgeMs`. Its age is the time since its `createdAt`, or since a
 * leader first knew of its index, whichever is longer. So a wrong clock holds no event back for long.
 */
export class DueTimes {
  /** The ends of the log that were seen, and when, monotonic ms. Both numbers rise. */
  private readonly ends: { readonly index: number; readonly at: number }[] = [];
  /** The logs up to this index have been known for `minAgeMs`. */
  private dueTo = 0;
  /** The time between two of `ends`, ms. */
  private readonly stepMs: number;

  constructor(
    readonly minAgeMs: number,
    private readonly log: { readonly committedLogNumber: number },
    /** For the last event with a date in the future. It is saved, so no deploy begins that wait anew. */
    public known?: SavedWaits['known'],
  ) {
    this.stepMs = Math.max(DUE_CHECK_MS, minAgeMs / KNOWN_ENDS_MAX);
    this.noteEnd();
  }

  /** The time until an event is due, ms; 0 or less if it is. */
  msUntilDue({ logNumber, createdAt }: Pick<Entry, 'logNumber' | 'createdAt'>): number {
    const { minAgeMs } = this;
    if (minAgeMs === 0) return 0;
    const byDate = createdAt + minAgeMs - Date.now();
    if (byDate <= 0) return 0;
    this.noteEnd();
    const end = logNumber > this.dueTo ? this.ends.find(({ index }) => index >= logNumber) : undefined;
    if (end === undefined) return 0;
    const knownMs = performance.now() - end.at;
    if (byDate <= minAgeMs) return Math.min(byDate, minAgeMs - knownMs);
    if (this.known === undefined || this.known.index < logNumber)
      this.known = { index: end.index, at: Math.ceil(Date.now() - knownMs) };
    return minAgeMs - Math.max(knownMs, Date.now() - this.known.at);
  }

  /** Without the end of the log, each event with a future date would wait `minAgeMs` after the one before. */
  private noteEnd(): void {
    const { ends } = this;
    const index = this.log.committedLogNumber;
    const at = performance.now();
    while (ends[0] !== undefined && at - ends[0].at >= this.minAgeMs) {
      this.dueTo = ends[0].index;
      ends.shift();
    }
    if (index <= (ends.at(-1)?.index ?? this.dueTo)) return;
    // This end replaces one that came soon after its predecessor. That can only delay an event.
    if (at - (ends.at(-2)?.at ?? -Infinity) < this.stepMs) ends.pop();
    ends.push({ index, at });
  }
}
