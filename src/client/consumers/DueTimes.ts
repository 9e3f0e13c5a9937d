import type { LogEntry } from '../../shared/contract';
import type { HeldLock } from '../locks/HeldLock';
import { NOTHING, wait } from '../waits';
import { DUE_CHECK_MS, KNOWN_ENDS_MAX, READ_DEADLINE_MS } from './consumerLimits';
import type { Settings } from './settings';

/**
 * Decides when an event has reached `minAgeMs`. Its age is the time since its `createdAt`, or since the
 * instance first knew of its index, whichever is longer. So a wrong clock holds no event back for long.
 */
export class DueTimes {
  /** The ends of the log that the instance has seen, and when, monotonic ms. Both numbers rise. */
  private ends: { readonly index: number; readonly at: number }[] = [];
  /** The instance has known the logs up to this index for `minAgeMs`. */
  private dueTo = 0;
  private identity = '';
  /** The time between two of `ends`, ms. */
  private readonly stepMs: number;
  private nextPollAt = 0;

  constructor(private readonly settings: Pick<Settings, 'log' | 'minAgeMs'>) {
    this.stepMs = Math.max(DUE_CHECK_MS, settings.minAgeMs / KNOWN_ENDS_MAX);
  }

  /** Call it with each new lock. A restored cluster uses its indexes again. */
  begin({ identity, index }: Pick<HeldLock, 'identity' | 'index'>): void {
    if (identity !== this.identity) {
      this.ends = [];
      this.dueTo = 0;
    }
    this.identity = identity;
    this.addEnd(index);
  }

  /** The time until an event is due, ms; 0 or less if it is. The instance knows of the event from now on. */
  msUntilDue({ index, createdAt }: LogEntry): number {
    const { minAgeMs } = this.settings;
    if (minAgeMs === 0) return 0;
    const byDate = createdAt + minAgeMs - Date.now();
    if (byDate <= 0) return 0;
    this.addEnd(index);
    const known = index > this.dueTo ? this.ends.find((end) => end.index >= index) : undefined;
    return known === undefined ? 0 : Math.min(byDate, known.at + minAgeMs - performance.now());
  }

  /** Resolves when an event is due or skipped, or the signal aborts. */
  async untilDue(event: LogEntry, isSkipped: () => boolean, signal: AbortSignal): Promise<void> {
    for (let ms = this.msUntilDue(event); ms > 0; ms = this.msUntilDue(event)) {
      if (signal.aborted || isSkipped()) return;
      this.pollEnd(signal).catch(NOTHING);
      await wait(Math.ceil(Math.min(ms, DUE_CHECK_MS)), signal);
    }
  }

  /** Without the end of the log, each event with a future date would wait `minAgeMs` after the one before. */
  private async pollEnd(signal: AbortSignal): Promise<void> {
    const begunAt = performance.now();
    if (begunAt < this.nextPollAt) return;
    this.nextPollAt = Infinity;
    try {
      const { committedIndex } = await this.settings.log.info({ deadline: READ_DEADLINE_MS, signal });
      if (!signal.aborted) this.addEnd(committedIndex);
    } finally {
      this.nextPollAt = begunAt + this.stepMs;
    }
  }

  private addEnd(index: number): void {
    const { ends, settings } = this;
    const at = performance.now();
    while (ends[0] !== undefined && at - ends[0].at >= settings.minAgeMs) {
      this.dueTo = ends[0].index;
      ends.shift();
    }
    if (index <= (ends.at(-1)?.index ?? this.dueTo)) return;
    // This end replaces one that came soon after its predecessor. That can only delay an event.
    if (at - (ends.at(-2)?.at ?? -Infinity) < this.stepMs) ends.pop();
    ends.push({ index, at });
  }
}
