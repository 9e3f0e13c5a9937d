import { ForbiddenKeyError, TrimmedError } from '../../shared/requestErrors';
import type { KeyOptions, LogEntry, LogPage } from '../../shared/contract';
import { Deadline } from '../nodes/Deadline';
import { KeyFilter } from '../reads/KeyFilter';
import { LogPages } from '../reads/LogPages';
import { LogStream } from '../reads/LogStream';
import { PAGE_LOGS_DEFAULT, PAGE_LOGS_MAX } from '../../shared/limits';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import { unusableRecord } from './consumerErrors';
import { IDLE_LOGS_MAX, READ_DEADLINE_MS } from './consumerLimits';
import type { ConsumerStore } from './ConsumerStore';
import type { DueTimes } from './DueTimes';
import { isEvent } from '../../shared/consumers/records';
import type { Settings } from './settings';

/** Gets what the main reader reads. */
export interface EventTaker {
  /** The first log that the reader has not passed. */
  readonly next: number;
  /** No event is left before this index. */
  passTo(next: number): void;
  /** Resolves when the reader may go on. */
  take(event: LogEntry): Promise<void>;
  /** The reader has no further event at the moment. */
  readonly onWait: () => void;
}

interface ReadParts {
  readonly settings: Settings;
  readonly lock: { readonly identity: string };
  readonly store: ConsumerStore;
  readonly backlog: Backlog;
  readonly dueTimes: DueTimes;
  readonly signal: AbortSignal;
}

/** The reads of the log that the working instance makes. All are of the cluster that has its lock. */
export class EventReads {
  /** The logs from the saved progress up to here are known to be records of consumers. */
  private checkedTo = 0;
  private mayReadAll = true;
  /** Whether the main reader waits for an event that is not due. */
  private awaitsDue = false;

  constructor(private readonly parts: ReadParts) {}

  /** The main reader. It gives each event to the taker when it is due, and ends with the signal. */
  async follow(taker: EventTaker): Promise<void> {
    const { settings, lock, dueTimes, signal } = this.parts;
    this.checkFloor(taker.next);
    const { requests } = settings.source.calls;
    const deadline = new Deadline(READ_DEADLINE_MS, signal);
    const position = { next: taker.next, identity: lock.identity };
    const stream = new LogStream(requests, deadline, signal, new KeyFilter(settings), position);
    stream.onWait = taker.onWait;
    try {
      while (!signal.aborted) {
        const entry = await stream.take(taker.next);
        if (entry !== null && isEvent(entry)) {
          taker.passTo(entry.index);
          if (dueTimes.msUntilDue(entry) > 0) await this.untilDue(entry, taker);
          await taker.take(entry);
        } else taker.passTo(stream.position);
      }
    } finally {
      stream.close();
    }
  }

  /** Reads the next events of a key that has none in memory. @throws TrimmedError; RequestError */
  async load(behind: BehindKey): Promise<void> {
    const { backlog } = this.parts;
    const key = behind.key ?? (await this.keyOf(behind));
    const budget = backlog.failures.has(behind.first) ? 0 : backlog.keyBudget;
    let limit = 1 + Math.max(1, Math.floor(budget / behind.lastLength));
    const events: LogEntry[] = [];
    const to = backlog.next - 1;
    let from = behind.first;
    behind.beginRead();
    // The progress names a key's first unfinished event. So a read that ends early must find one more.
    while (from <= to && events.length < 2) {
      const { logs, next, upToDate } = await this.page({ key }, from, to, limit);
      events.push(...logs.filter(isEvent));
      from = upToDate ? Infinity : next;
      // Many puts of the key may lie between its events.
      if (logs.length === limit) limit = PAGE_LOGS_MAX;
    }
    if (events[0]?.index !== behind.first) throw this.misfit(behind);
    const following = from <= to ? events.pop() : undefined;
    behind.endRead(events, following?.index ?? Infinity, budget);
  }

  /**
   * Begins a read for each of these keys, and finds their first events from an index on, by their hashes.
   * It searches all events, because a trim may have removed the last log that tells a key's name.
   */
  async findFirsts(keys: readonly BehindKey[], first: number): Promise<Map<string, number>> {
    const { backlog, settings } = this.parts;
    const wanted = new Set(keys.map(({ hash }) => hash));
    const firsts = new Map<string, number>();
    const to = backlog.next - 1;
    for (const key of keys) key.beginRead();
    for (let from = first; from <= to && wanted.size > 0;) {
      const page = await this.page({ keyPrefix: settings.keyPrefix }, from, to, PAGE_LOGS_MAX);
      for (const { log, index } of page.logs.filter(isEvent)) {
        const hash = backlog.hashOf(log.key);
        if (wanted.delete(hash)) firsts.set(hash, index);
      }
      from = page.upToDate ? Infinity : page.next;
    }
    return firsts;
  }

  /**
   * Moves `next` of the backlog to the next event, or past the committed log `to`. The main reader learns of
   * other keys' logs only now and then. In the log's order, `next` stays just past an unfinished event.
   */
  async passOtherLogs(to: number): Promise<void> {
    const { backlog, settings } = this.parts;
    try {
      for (let event: LogEntry | undefined; event === undefined && backlog.next <= to;) {
        if (settings.order === 'log' && backlog.behind.size > 0) return;
        const page = await this.page({ keyPrefix: settings.keyPrefix }, backlog.next, to, PAGE_LOGS_DEFAULT);
        event = page.logs.find(isEvent);
        backlog.passTo(event?.index ?? (page.upToDate ? to + 1 : page.next));
      }
    } catch (thrown) {
      // Only the main reader knows whether it has read the trimmed logs.
      if (!(thrown instanceof TrimmedError)) throw thrown;
    }
  }

  /**
   * Whether a progress that has this `next` should be saved again, although no event has ended since. That is
   * so if a trim has passed it, or if the log has grown by more than records of consumers.
   */
  async isOutdated(saved: number): Promise<boolean> {
    const to = this.parts.backlog.next - 1;
    if (to < saved) return false;
    // A node judges by the date of the first needed log whether the consumer is late.
    if (to - saved >= IDLE_LOGS_MAX || this.awaitsDue) return true;
    const { floor } = await this.parts.settings.log.info({
      deadline: READ_DEADLINE_MS,
      signal: this.parts.signal,
    });
    if (floor >= saved) return true;
    try {
      for (this.checkedTo = Math.max(this.checkedTo, saved - 1); this.mayReadAll && this.checkedTo < to;) {
        const { logs, next, upToDate } = await this.page({}, this.checkedTo + 1, to, PAGE_LOGS_DEFAULT);
        if (logs.length > 0) return true;
        this.checkedTo = upToDate ? to : next - 1;
      }
    } catch (thrown) {
      if (thrown instanceof TrimmedError) return true;
      if (!(thrown instanceof ForbiddenKeyError)) throw thrown;
      this.mayReadAll = false;
    }
    return false;
  }

  /** Reads an event that the main reader has passed; null if it is trimmed. */
  async eventAt(index: number): Promise<LogEntry | null> {
    try {
      return (await this.logAt(index)) ?? null;
    } catch (thrown) {
      if (thrown instanceof TrimmedError) return null;
      throw thrown;
    }
  }

  private async untilDue(event: LogEntry, taker: EventTaker): Promise<void> {
    const { store, dueTimes, signal } = this.parts;
    taker.onWait();
    this.awaitsDue = true;
    await dueTimes.untilDue(event, () => store.isSkipped(event.index), signal);
    this.awaitsDue = false;
  }

  private async logAt(index: number): Promise<LogEntry | undefined> {
    return (await this.page({ keyPrefix: this.parts.settings.keyPrefix }, index, index, 1)).logs[0];
  }

  private async keyOf(behind: BehindKey): Promise<string> {
    const key = (await this.logAt(behind.first))?.log.key;
    if (key === undefined || this.parts.backlog.hashOf(key) !== behind.hash) throw this.misfit(behind);
    return key;
  }

  private async page(keys: KeyOptions, from: number, to: number, limit: number): Promise<LogPage> {
    this.checkFloor(from);
    const { settings, lock, signal } = this.parts;
    const request = { deadline: READ_DEADLINE_MS, signal };
    const pages = new LogPages(settings.source.calls, { ...keys, identity: lock.identity }, request);
    return pages.read(from, to, limit);
  }

  /**
   * Each node carries out a trim at another time. So one may still have events whose marks were trimmed at
   * another. @throws TrimmedError for a read of such events
   */
  private checkFloor(from: number): void {
    const floor = this.parts.backlog.marksFloor;
    if (from <= floor) throw new TrimmedError(floor, `the logs up to ${floor} are trimmed`);
  }

  private misfit({ first }: BehindKey): Error {
    return unusableRecord(this.parts.settings, { record: 'progress', flaw: `wrong about log ${first}` });
  }
}
