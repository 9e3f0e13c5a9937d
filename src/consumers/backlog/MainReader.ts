import type { StoredPages } from '../../api';
import type { Entry } from '../../entry/Entry';
import { DUE_CHECK_MS, READ_STEP_LOGS } from '../../limits/work';
import { TrimmedError } from '../../shared/requestErrors';
import { waitAtMost } from '../../system/waitAtMost';
import { trimmedEvents } from '../records/workErrors';
import { isEvent, type ReadParts } from './EventReads';
import type { Saves } from './Saves';
import type { WorkOptions } from './WorkOptions';

/** Gets what the main reader reads. */
export interface EventTaker {
  /** How long the reader must wait, unless it is woken, ms. */
  readonly waitMs: number;
  take(event: Entry): void;
}

interface ReaderParts extends ReadParts {
  readonly options: WorkOptions;
  readonly saves: Saves;
}

/**
 * Follows the events of one consumer. It waits at an event until that is due, and there is capacity for it.
 */
export class MainReader {
  /** Whether it waits for an event that is not due. Only this class sets it. */
  awaitsDue = false;
  /** Called when it has taken the last committed log. */
  onCaughtUp = (): void => undefined;
  private pages: StoredPages | null = null;
  /** Whether the present page may have values that are erased by now. */
  private isPageStale = false;
  private endWait: (() => void) | null = null;

  constructor(
    private readonly parts: ReaderParts,
    /** Whether a trim before the first event is no loss, since the consumer begins at the first log. */
    private followsTrims: boolean,
  ) {
    parts.signal.addEventListener('abort', () => this.wake());
  }

  /** Ends with the signal. @throws TrimmedError if unread events may be lost; RequestError */
  async run(taker: EventTaker): Promise<void> {
    const { store, backlog, saves, signal } = this.parts;
    while (!signal.aborted)
      try {
        await this.follow(taker);
      } catch (thrown) {
        if (!(thrown instanceof TrimmedError)) throw thrown;
        const isLoss = thrown.floor >= backlog.next && !this.followsTrims;
        if (isLoss && !(await store.acceptsTrim(thrown.floor)))
          throw trimmedEvents(store.name, backlog.next, thrown.floor);
        backlog.passTo(thrown.floor + 1);
        saves.progressChanged();
      }
  }

  /** Whether it has more to read, and waits for nothing but its next step. */
  get isReading(): boolean {
    return this.endWait === null && this.parts.backlog.next <= this.parts.node.reads.committedLogNumber;
  }

  /** Call it when the capacity, the options or the skips may have changed. */
  wake(): void {
    this.endWait?.();
    this.endWait = null;
  }

  /** Values were erased. The reader drops the events that it has not given away, and reads them again. */
  erased(): void {
    this.isPageStale = true;
    this.wake();
  }

  /**
   * Moves `next` of the backlog past the logs of other keys. The reader learns of those only now and then.
   */
  passOtherLogs(): void {
    this.pages?.reportSkipped?.();
  }

  private async follow(taker: EventTaker): Promise<void> {
    const { node, store, backlog, signal } = this.parts;
    const { keyPrefix } = store.control;
    const onSkip = (next: number): void => backlog.passTo(next);
    this.isPageStale = false;
    this.pages = node.reads.storedLogs.follow({
      from: backlog.next,
      keyPrefix,
      signal,
      hasPlace: true,
      onSkip,
    });
    let count = 0;
    for await (const page of this.pages) {
      for (const entry of page) {
        if (++count % READ_STEP_LOGS === 0) await node.reads.turn();
        if (!isEvent(entry)) {
          backlog.passTo(entry.logNumber + 1);
          continue;
        }
        backlog.passTo(entry.logNumber);
        for (let ms = this.waitMsFor(entry, taker); ms > 0; ms = this.waitMsFor(entry, taker))
          await this.wait(ms);
        if (this.dropsPage) return;
        this.followsTrims = false;
        taker.take(entry);
      }
      if (backlog.next > node.reads.committedLogNumber) this.onCaughtUp();
    }
  }

  private get dropsPage(): boolean {
    return this.isPageStale || this.parts.signal.aborted;
  }

  private waitMsFor(event: Entry, taker: EventTaker): number {
    const { store, options } = this.parts;
    if (this.dropsPage) return 0;
    const ms = options.dueTimes.msUntilDue(event);
    this.awaitsDue = ms > 0 && !store.isSkipped(event.logNumber);
    return this.awaitsDue ? Math.ceil(Math.min(ms, DUE_CHECK_MS)) : taker.waitMs;
  }

  private wait(ms: number): Promise<void> {
    const woken = new Promise<void>((wake) => (this.endWait = wake));
    return ms === Infinity ? woken : waitAtMost(ms, woken);
  }
}
