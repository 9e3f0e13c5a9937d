import { RequestError, TrimmedError } from '../../shared/requestErrors';
import type { LogEntry } from '../../shared/contract';
import { NOTHING, onAbort, waitAtMost } from '../waits';
import type { Batches } from './Batches';
import type { BehindKey } from './BehindKey';
import { skipped, trimmedEvents, trimmedKey } from './consumerErrors';
import { theConsumer } from '../../shared/consumers/consumerWords';
import { LAST_SAVE_MS, WARNINGS_INTERVAL_MS } from './consumerLimits';
import { BEHIND_KEYS_MAX, FAILING_KEYS_MAX } from '../../shared/consumers/recordLimits';
import type { DueTimes } from './DueTimes';
import type { EventTaker } from './EventReads';
import { FailingKeys, type FailingParts } from './FailingKeys';
import { HandlerCall, type CallParts } from './HandlerCall';
import { PausedKeys } from './PausedKeys';
import { ReadyKeys } from './ReadyKeys';
import { pauseIn, type Pause } from './RetryLater';
import type { Rounds } from './Rounds';
import { StoppedKeys } from './StoppedKeys';
import { TimeSlices } from './TimeSlices';
import { deleteOrRenew } from './deleteOrRenew';

interface SchedulerParts extends CallParts, FailingParts {
  readonly rounds: Rounds;
  readonly dueTimes: DueTimes;
  /** null for `consume`. */
  readonly batches: Batches | null;
}

/**
 * Calls the handler for the first event of each key that is behind. A key is in one state at a time: it waits
 * in {@link FailingKeys}, {@link PausedKeys}, {@link ReadyKeys} or {@link Rounds}, uses a slot, or is in
 * {@link StoppedKeys}. So its events never overlap.
 */
export class Scheduler implements EventTaker {
  readonly onWait = NOTHING;
  /** Resolves when the aborted handlers have returned. Only this class sets it. */
  abortedCalls: Promise<void> = Promise.resolve();
  private readonly keys = new ReadyKeys();
  private readonly paused = new PausedKeys(this.keys, () => this.fillSlots());
  private readonly failing: FailingKeys;
  private readonly stopped: StoppedKeys;
  /** The control record's `retries`, as last obeyed. */
  private retries: number;
  private calls = new Map<BehindKey, HandlerCall>();
  /** The slots of calls, and of keys that read their events. */
  private usedSlots = 0;
  private readonly slices = new TimeSlices(() => this.fillSlots());
  /** Whether a stop has begun, or the work has ended. Reading a signal for each call would slow a backlog. */
  private isEnding = false;
  private limitReportedAt = -Infinity;
  private wakeReader = NOTHING;
  private onLastCall = NOTHING;

  constructor(private readonly parts: SchedulerParts) {
    const { lock, backlog, recovery, saves, signal, fail } = parts;
    this.failing = new FailingKeys(parts, () => this.fillSlots());
    this.retries = parts.store.retries;
    this.stopped = new StoppedKeys(parts, (resumed) => {
      for (const key of resumed) this.keys.add(key);
      saves.progressChanged();
      this.fillSlots();
    });
    if (recovery.blamed !== null) this.failing.blame(recovery.blamed).catch(fail);
    for (const key of backlog.behind.values())
      if (backlog.failures.has(key.first) && !parts.store.isSkipped(key.first)) this.failing.inherit(key);
      else this.keys.add(key);
    saves.onSaved = lock.onRenewal = () => this.fillSlots();
    onAbort(signal, () => this.abort(signal.reason));
  }

  get next(): number {
    return this.parts.backlog.next;
  }

  passTo(next: number): void {
    this.parts.backlog.passTo(next);
  }

  /** Takes the main reader's next event, as soon as there is capacity for it. */
  async take(event: LogEntry): Promise<void> {
    const { backlog, signal } = this.parts;
    while (!this.hasCapacity && !signal.aborted) await this.capacityChanges();
    if (signal.aborted) return;
    const key = backlog.add(event);
    if (key !== null) this.keys.addNew(key);
    if (key !== null && backlog.behind.size === BEHIND_KEYS_MAX)
      this.reportLimit(`${BEHIND_KEYS_MAX} keys with unfinished events`);
    this.fillSlots();
  }

  /** Resolves when {@link take} would not wait. */
  async untilCapacity(): Promise<void> {
    while (!this.hasCapacity && !this.parts.signal.aborted) await this.capacityChanges();
  }

  /** Gives each free slot to a key that is ready. */
  fillSlots(): void {
    const { rounds, saves } = this.parts;
    this.admitRetries();
    while ((rounds.isReady || this.hasSlotToGive) && this.prepareStart()) {
      const key = rounds.takeReady();
      if (key !== undefined) void this.useSlot(key);
      else if (this.hasSlotToGive) this.giveSlot();
    }
    saves.roundsChanged();
    if (!this.hasCapacity) return;
    this.wakeReader();
    // Resolving a promise again takes Node.js a microsecond.
    this.wakeReader = NOTHING;
  }

  /** Carries out the skips and the retry that an operator has put into the control record. */
  obeyControl(): void {
    const { backlog, store, rounds, batches, fail } = this.parts;
    const retriesAll = store.retries !== this.retries;
    this.retries = store.retries;
    for (const key of backlog.behind.values())
      if (store.isSkipped(key.first)) {
        this.calls.get(key)?.abort(skipped(key.first));
        this.paused.end(key);
        // A skipped event waits for no other key's call.
        if (this.failing.retries.cancel(key) || rounds.cancel(key)) this.keys.add(key);
      } else if (retriesAll) this.endPause(key);
    const inBatch = batches?.skippedIndex;
    if (inBatch !== undefined) for (const call of this.calls.values()) call.abort(skipped(inBatch));
    this.fillSlots();
    this.stopped.resume().catch(fail);
  }

  /** Starts no more calls. Resolves when none runs. */
  async stop(): Promise<void> {
    this.isEnding = true;
    this.parts.rounds.stopBegins();
    this.parts.saves.roundsChanged();
    if (this.calls.size > 0) await new Promise<void>((resolve) => (this.onLastCall = resolve));
  }

  /**
   * Whether the main reader may go on. It stays just ahead of the slots, which keeps the progress small. Keys
   * that have had a turn do not count, or a few dozen busy ones would stop all others.
   */
  private get hasCapacity(): boolean {
    const { settings, backlog } = this.parts;
    if (settings.order === 'log') return backlog.behind.size === 0;
    if (backlog.failures.size >= settings.failingKeysMax || backlog.behind.size >= BEHIND_KEYS_MAX)
      return false;
    return this.keys.newCount < settings.concurrency;
  }

  private capacityChanges(): Promise<void> {
    return new Promise((wake) => (this.wakeReader = wake));
  }

  private get hasSlotToGive(): boolean {
    const { settings, rounds } = this.parts;
    return this.keys.size > 0 && this.usedSlots + rounds.waitingCount < settings.concurrency;
  }

  /** Ends an overdue lock, and enters a time slice. Returns whether a handler may start now. */
  private prepareStart(): boolean {
    const { lock, saves } = this.parts;
    // No timer has ended the lock if the process was suspended or blocked.
    lock.check();
    return !this.isEnding && !saves.isStuck && !this.paused.pausesAll && this.slices.enter();
  }

  private admitRetries(): void {
    const { retries } = this.failing;
    for (let key = retries.admit(); key !== undefined; key = retries.admit()) this.keys.add(key);
  }

  private endPause(key: BehindKey): void {
    this.failing.retries.endPause(key);
    this.paused.end(key);
  }

  /** The next ready key reads its events, passes one that needs no call, or goes on to its call. */
  private giveSlot(): void {
    const { backlog, store } = this.parts;
    const key = this.keys.take();
    if (key === undefined) return;
    if (key.event === undefined) void this.useSlot(key);
    else if (backlog.isMarked(key) || store.isSkipped(key.first)) this.done(key);
    else this.callWhenDue(key, key.event);
  }

  /** The main reader passes only due events, but a deploy may have raised `minAgeMs` since. */
  private callWhenDue(key: BehindKey, event: LogEntry): void {
    const { dueTimes, rounds } = this.parts;
    const ms = dueTimes.msUntilDue(event);
    if (ms > 0) this.pause(key, { ms, allKeys: false });
    else if (rounds.enter(key)) void this.useSlot(key);
  }

  private pause(key: BehindKey, { ms, allKeys }: Pause): void {
    const { settings, backlog } = this.parts;
    this.failing.retries.endTurn(key);
    backlog.postpone(key);
    this.paused.add(key, { ms, allKeys: allKeys || settings.order === 'log' });
    this.admitRetries();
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
    const { settings, store, backlog, reads, recovery, saves, report, fail } = this.parts;
    try {
      await reads.load(key);
      this.keys.putBack(key);
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw thrown;
      const isAccepted = await store.acceptsTrim(thrown.floor);
      if (settings.order === 'log' && !isAccepted) throw trimmedEvents(settings, key.first, thrown.floor);
      this.failing.retries.endTurn(key);
      recovery.acquit(key.first);
      backlog.close(key);
      saves.progressChanged();
      this.stopped.add(key, thrown.floor);
      this.stopped.resume().catch(fail);
      if (!isAccepted) report(trimmedKey(settings, key.key, key.first, thrown.floor));
    }
  }

  private async handle(key: BehindKey, event: LogEntry): Promise<void> {
    const { lock, store, rounds, batches, signal } = this.parts;
    const { failing, retries } = this;
    const index = key.first;
    const attempt = failing.attemptOf(key);
    const call = new HandlerCall(this.parts, this.slices, key, event, attempt.number);
    let failure: { readonly thrown: unknown } | null = null;
    let hasReturned = false;
    this.calls.set(key, call);
    try {
      if (!store.isSkipped(index)) {
        await call.start();
        hasReturned = true;
      }
    } catch (thrown) {
      if (!store.isSkipped(index)) failure = { thrown };
      // After a timeout or a skip, a call may run on for ever. It must not hold up each later stop.
      this.awaitAtEnd(waitAtMost(LAST_SAVE_MS, call.returned, lock.signal));
    }
    this.calls = deleteOrRenew(this.calls, key);
    if (signal.aborted) return;
    if (failure === null) {
      rounds.succeeded(index);
      failing.succeeded(attempt);
      if (hasReturned) batches?.succeeded();
      this.done(key);
    } else {
      const pause = pauseIn(failure.thrown);
      if (pause !== null) this.pause(key, pause);
      else if (batches?.failed(failure.thrown) === true) this.keys.add(key);
      else failing.failed(key, event, attempt, failure.thrown);
      // An operator's retry also counts for a call that had begun before the cause was mended.
      if (retries !== this.retries) this.endPause(key);
      void this.afterFailure(index);
    }
  }

  private done(key: BehindKey): void {
    const { backlog, saves } = this.parts;
    this.failing.retries.endTurn(key);
    saves.eventDone(key);
    this.admitRetries();
    if (backlog.done(key)) this.keys.add(key);
  }

  private async afterFailure(index: number): Promise<void> {
    const { backlog, rounds, saves } = this.parts;
    if (backlog.failures.size >= FAILING_KEYS_MAX)
      this.reportLimit(`${FAILING_KEYS_MAX} failing keys, so its target is probably down`);
    if (await rounds.failed(index)) saves.progressChanged();
    this.fillSlots();
  }

  private awaitAtEnd(returned: Promise<void>): void {
    this.abortedCalls = this.abortedCalls.then(() => returned);
  }

  private reportLimit(what: string): void {
    const { settings, report } = this.parts;
    if (performance.now() < this.limitReportedAt + WARNINGS_INTERVAL_MS) return;
    this.limitReportedAt = performance.now();
    const message = `${theConsumer(settings)} has ${what}: it takes no new events until some of them are done`;
    report(new RequestError('BUSY', message));
  }

  private abort(reason: unknown): void {
    this.isEnding = true;
    this.failing.close();
    this.paused.close();
    for (const call of this.calls.values()) {
      call.abort(reason);
      this.awaitAtEnd(call.returned);
    }
    this.wakeReader();
  }
}
