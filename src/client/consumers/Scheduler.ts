import { RequestError, TrimmedError } from '../clientErrors';
import type { LogEntry } from '../contract';
import { NOTHING, onAbort } from '../waits';
import type { BehindKey } from './BehindKey';
import { skipped, theConsumer, trimmedEvents, trimmedKey } from './consumerErrors';
import { BEHIND_KEYS_MAX, FAILING_KEYS_MAX, WARNINGS_INTERVAL_MS } from './consumerLimits';
import type { EventReads } from './EventReads';
import { HandlerCall, type CallParts } from './HandlerCall';
import { ReadyKeys } from './ReadyKeys';
import { describeError, type Report } from './reports';
import type { Saves } from './Saves';
import { StoppedKeys } from './StoppedKeys';
import { TimeSlices } from './TimeSlices';
import { without } from './without';

interface SchedulerParts extends CallParts {
  readonly reads: EventReads;
  readonly saves: Saves;
  readonly report: Report;
  /** Aborted when no more calls may start. */
  readonly stopping: AbortSignal;
}

/**
 * Calls the handler for the first event of each key that is behind. A key is in one state at a time: it waits
 * in {@link ReadyKeys}, has a slot, or is in {@link StoppedKeys}. So its events never overlap.
 */
export class Scheduler {
  /** Resolves when the handlers that the work's end has aborted have returned. Only this class sets it. */
  abortedCalls: Promise<unknown> = Promise.resolve();
  private readonly keys: ReadyKeys;
  private readonly stopped: StoppedKeys;
  /** The control record's `retries`, as last obeyed. */
  private retries: number;
  private calls = new Map<BehindKey, HandlerCall>();
  /** The slots of calls, and of keys that read their events. */
  private usedSlots = 0;
  private readonly slices = new TimeSlices(() => this.fillSlots());
  private limitReportedAt = -Infinity;
  private wakeReader = NOTHING;
  private onLastCall = NOTHING;

  constructor(private readonly parts: SchedulerParts) {
    const { settings, backlog, saves, signal } = parts;
    this.keys = new ReadyKeys(settings.concurrency, () => this.fillSlots());
    this.retries = parts.store.retries;
    this.stopped = new StoppedKeys(parts, (resumed) => {
      for (const key of resumed) this.keys.add(key);
      saves.progressChanged();
      this.fillSlots();
    });
    for (const key of backlog.behind.values())
      if (backlog.failures.has(key.first) && !parts.store.isSkipped(key.first)) this.keys.retry(key);
      else this.keys.add(key);
    saves.onSaved = () => this.fillSlots();
    onAbort(signal, () => this.abort(signal.reason));
  }

  /** Takes the main reader's next event, as soon as there is capacity for it. */
  async take(event: LogEntry): Promise<void> {
    const { backlog, signal } = this.parts;
    while (!this.hasCapacity && !signal.aborted) await new Promise<void>((wake) => (this.wakeReader = wake));
    if (signal.aborted) return;
    const key = backlog.add(event);
    if (key !== null) this.keys.addNew(key);
    if (key !== null && backlog.behind.size === BEHIND_KEYS_MAX)
      this.reportLimit(`${BEHIND_KEYS_MAX} keys with unfinished events`);
    this.fillSlots();
  }

  /** Gives each free slot to a key that is ready. */
  fillSlots(): void {
    while (this.keys.size > 0 && this.usedSlots < this.parts.settings.concurrency && this.prepareStart()) {
      const key = this.keys.take();
      if (key !== undefined) void this.useSlot(key);
    }
    if (this.hasCapacity) this.wakeReader();
  }

  /** Carries out the skips and the retry that an operator has put into the control record. */
  obeyControl(): void {
    const { backlog, store, fail } = this.parts;
    const retriesAll = store.retries !== this.retries;
    this.retries = store.retries;
    for (const key of backlog.behind.values())
      if (store.isSkipped(key.first)) {
        this.calls.get(key)?.abort(skipped(key.first));
        this.keys.cancelRetry(key);
      } else if (retriesAll) this.keys.endPause(key);
    this.fillSlots();
    this.stopped.resume().catch(fail);
  }

  /** Resolves when no call runs. */
  async callsEnded(): Promise<void> {
    if (this.calls.size > 0) await new Promise<void>((resolve) => (this.onLastCall = resolve));
  }

  /**
   * Whether the main reader may go on. It stays just ahead of the slots, which keeps the progress small. Keys
   * that have had a turn do not count, or a few dozen busy ones would stop all others.
   */
  private get hasCapacity(): boolean {
    const { settings, backlog } = this.parts;
    if (settings.order === 'log') return backlog.behind.size === 0;
    if (backlog.failures.size >= FAILING_KEYS_MAX || backlog.behind.size >= BEHIND_KEYS_MAX) return false;
    return this.keys.newCount < settings.concurrency;
  }

  /** Ends an overdue lock, and enters a time slice. Returns whether a handler may start now. */
  private prepareStart(): boolean {
    const { lock, stopping, signal, saves } = this.parts;
    // No timer has ended the lock if the process was suspended or blocked.
    lock.check();
    return !stopping.aborted && !signal.aborted && !saves.isStuck && this.slices.enter();
  }

  private async useSlot(key: BehindKey): Promise<void> {
    this.usedSlots++;
    try {
      await (key.event === undefined ? this.load(key) : this.handle(key, key.event));
    } catch (thrown) {
      this.parts.fail(thrown);
    }
    this.usedSlots--;
    if (this.calls.size === 0) this.onLastCall();
    this.fillSlots();
  }

  private async load(key: BehindKey): Promise<void> {
    const { settings, store, backlog, reads, saves, report, fail } = this.parts;
    try {
      await reads.load(key);
      this.keys.putBack(key);
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw thrown;
      const isAccepted = await store.acceptsTrim(thrown.floor);
      if (settings.order === 'log' && !isAccepted) throw trimmedEvents(settings, key.first, thrown.floor);
      this.keys.endTurn(key);
      backlog.close(key);
      saves.progressChanged();
      this.stopped.add(key, thrown.floor);
      this.stopped.resume().catch(fail);
      if (!isAccepted) report(trimmedKey(settings, key.key, key.first, thrown.floor));
    }
  }

  private async handle(key: BehindKey, event: LogEntry): Promise<void> {
    const { backlog, store, signal } = this.parts;
    const attempt = 1 + (backlog.failures.get(event.index)?.attempts ?? 0);
    const call = new HandlerCall(this.parts, this.slices, key, event, attempt);
    const { retries } = this;
    let failure: { readonly thrown: unknown } | null = null;
    this.calls.set(key, call);
    try {
      if (!backlog.isMarked(key) && !store.isSkipped(event.index)) await call.start();
    } catch (thrown) {
      if (!store.isSkipped(event.index)) failure = { thrown };
    }
    this.calls = without(this.calls, key);
    if (signal.aborted) return;
    this.keys.endTurn(key);
    if (failure === null) this.done(key);
    else this.failed(key, call, failure.thrown);
    // An operator's retry also counts for a call that had begun before the cause was mended.
    if (retries !== this.retries) this.keys.endPause(key);
  }

  private done(key: BehindKey): void {
    if (this.parts.backlog.done(key)) this.keys.add(key);
    this.parts.saves.progressChanged();
  }

  private failed(key: BehindKey, { event: entry, attempt }: HandlerCall, thrown: unknown): void {
    const { settings, backlog, saves, report } = this.parts;
    const [firstMs, longestMs] = settings.retryMs;
    backlog.failed(key, { attempts: attempt, error: describeError(thrown) });
    this.keys.pause(key, Math.min(longestMs, firstMs * 2 ** (attempt - 1)));
    if (attempt === 1) saves.progressChanged();
    else saves.failuresChanged();
    report(thrown, { id: entry.hash, key: entry.log.key, index: entry.index, entry, attempt });
    if (backlog.failures.size >= FAILING_KEYS_MAX)
      this.reportLimit(`${FAILING_KEYS_MAX} failing keys, so its target is probably down`);
  }

  private reportLimit(what: string): void {
    const { settings, report } = this.parts;
    if (performance.now() < this.limitReportedAt + WARNINGS_INTERVAL_MS) return;
    this.limitReportedAt = performance.now();
    const message = `${theConsumer(settings)} has ${what}: it takes no new events until some of them are done`;
    report(new RequestError('BUSY', message));
  }

  private abort(reason: unknown): void {
    this.keys.close();
    const calls = [...this.calls.values()];
    for (const call of calls) call.abort(reason);
    this.abortedCalls = Promise.all(calls.flatMap(({ returned }) => returned ?? []));
    this.wakeReader();
  }
}
