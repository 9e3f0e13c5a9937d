import { TrimmedError } from '../../shared/requestErrors';
import type { HeldLock } from '../locks/HeldLock';
import { ENDED, onAbort, onTimeout, wait, waitAtMost, type Cancel } from '../waits';
import { Backlog } from './Backlog';
import { Batches, type BatchParts } from './Batches';
import { Blocking } from './Blocking';
import { callsRunOn, lastSaveLate, trimmedEvents } from './consumerErrors';
import { CLEAN_UP_MS, IDLE_CHECK_MS, LAST_SAVE_MS } from './consumerLimits';
import type { ConsumerStart } from './ConsumerStart';
import { ConsumerStore, GenerationEnded } from './ConsumerStore';
import type { DueTimes } from './DueTimes';
import { EventReads, type EventTaker } from './EventReads';
import { FailureRecords } from './FailureRecords';
import { keyHashOf } from '../../shared/consumers/keyHash';
import type { OwnLocks } from './OwnLocks';
import { listAsWorking } from './ownProcess';
import type { Progress } from '../../shared/consumers/records';
import { Recovery } from './Recovery';
import type { Report } from './reports';
import { Rounds } from './Rounds';
import { Saves } from './Saves';
import { Scheduler } from './Scheduler';
import type { Settings } from './settings';
import { SharedCommits } from './SharedCommits';
import { onUncaught } from './uncaughtExceptions';
import type { HandleEvent } from './withCodec';

/** The parts of an instance that outlast its locks. */
interface InstanceParts {
  readonly settings: Settings;
  readonly report: Report;
  /** Aborted at a stop. */
  readonly stopping: AbortSignal;
  readonly start: ConsumerStart;
  readonly ownLocks: OwnLocks;
  readonly dueTimes: DueTimes;
}

/**
 * The work of an instance under one lock. It begins with the saved records alone, so every error has the same
 * remedy: end the work, and take the lock anew.
 */
export class ConsumerWork {
  /** null until the records are read. Only this class sets it. */
  backlog: Backlog | null = null;
  private scheduler: Scheduler | null = null;
  /** Ends the calls and the reads. */
  private readonly ending = new AbortController();
  /** Ends the last save too. */
  private readonly givingUp = new AbortController();
  private cancelTimer: Cancel | null = null;
  /** When the work was cut short, monotonic ms. */
  private cutAt: number | null = null;
  private failure: { readonly thrown: unknown } | null = null;
  /** Whether this work has begun the consumer, with no `from`. */
  private beginsAtFloor = false;

  constructor(
    private readonly instance: InstanceParts,
    private readonly lock: HeldLock,
  ) {}

  /** Resolves after a stop, or the loss of the lock. @throws the error that has ended the work */
  async run(): Promise<void> {
    const { lock, ending, givingUp } = this;
    const { settings, stopping } = this.instance;
    const cancels = [
      listAsWorking({ name: settings.name, identity: lock.identity, stopping }),
      onAbort(stopping, () => void this.finishCalls()),
      onAbort(lock.signal, () => [ending, givingUp].forEach((each) => each.abort(lock.signal.reason))),
    ];
    try {
      await this.work();
    } catch (thrown) {
      // A last save that fails must not hide the error that has ended the work.
      const isNew = thrown !== ending.signal.reason;
      if (isNew && this.failure === null) this.failure = { thrown };
      else if (isNew && thrown === givingUp.signal.reason && lock.end === null) this.instance.report(thrown);
      ending.abort(thrown);
    }
    await this.awaitAbortedCalls();
    for (const cancel of [...cancels, this.cancelTimer]) cancel?.();
    if (this.failure !== null) throw this.failure.thrown;
  }

  /** Ends the work with this error, if calls may still run. The last save then gets only a short time. */
  cutShort(thrown: unknown): void {
    if (!this.ending.signal.aborted) this.failure = { thrown };
    this.cutAt ??= performance.now();
    this.cancelTimer ??= onTimeout(LAST_SAVE_MS, () =>
      this.givingUp.abort(lastSaveLate(this.instance.settings)),
    );
    this.ending.abort(thrown);
    // No save of an earlier generation can be stored.
    if (thrown instanceof GenerationEnded) this.givingUp.abort(thrown);
  }

  private readonly fail = (thrown: unknown): void => {
    if (!this.ending.signal.aborted) this.cutShort(thrown);
  };

  private async finishCalls(): Promise<void> {
    if (this.scheduler !== null) await this.scheduler.stop();
    this.ending.abort(ENDED);
  }

  /**
   * An aborted call may still clean up, and would undo its successor's work. A stop waits for it as long as
   * for the last save, and then lets the lock expire. An instance that goes on waits only briefly.
   */
  private async awaitAbortedCalls(): Promise<void> {
    const { lock, scheduler, instance } = this;
    if (scheduler === null || lock.end !== null) return;
    const isStop = instance.stopping.aborted;
    const leftMs =
      (this.cutAt ?? performance.now()) + (isStop ? LAST_SAVE_MS : CLEAN_UP_MS) - performance.now();
    const calls = { haveReturned: false };
    const returned = scheduler.abortedCalls.then(() => void (calls.haveReturned = true));
    await waitAtMost(Math.max(0, leftMs), returned, lock.signal);
    if (isStop && !calls.haveReturned) lock.abandon(callsRunOn(instance.settings));
  }

  private async work(): Promise<void> {
    const { instance, lock, fail } = this;
    const { settings } = instance;
    const { signal } = this.ending;
    const store = new ConsumerStore(settings, lock, signal);
    const progress = await store.open(() => {
      this.beginsAtFloor = settings.from === null;
      return instance.start.find(lock, signal);
    });
    instance.start.seenIn = lock.identity;
    const hashOf = keyHashOf({ generation: progress.generation, order: settings.order });
    const backlog = new Backlog(progress, hashOf, lock.index);
    const [failures, marksFloor] = await Promise.all([
      store.readFailures(),
      store.readMarks(progress.marksFrom, (mark, at) => backlog.inheritMark(mark, at)),
    ]);
    signal.throwIfAborted();
    backlog.inheritFailures(failures);
    backlog.marksFloor = marksFloor;

    const parts = { ...instance, lock, store, backlog, signal, fail };
    const reads = new EventReads(parts);
    const { work = {} } = progress;
    const recovery = new Recovery(parts, work);
    const blocking = new Blocking(parts, work.blockMs ?? 0);
    const rounds = new Rounds({ ...parts, recovery, blocking }, work.lock === lock.index);
    const failureRecords = new FailureRecords(settings, store.generation, failures);
    const saves = new Saves({ ...parts, rounds }, failureRecords, this.givingUp.signal);
    const commits = new SharedCommits(settings);
    const calls = callsOf({ ...parts, rounds, blocking }, progress);
    const scheduler = new Scheduler({ ...parts, ...calls, reads, recovery, rounds, saves, commits });
    const cancelMonitor = onUncaught(() => rounds.exceptionThrown());
    onAbort(signal, () => {
      cancelMonitor();
      instance.ownLocks.add({ lock: lock.index, blockedMs: blocking.close(), running: rounds.lastListed });
    });
    this.backlog = backlog;
    this.scheduler = scheduler;
    // Each put of the control pair is also a request to save, which a trim may wait for.
    const obey = (index: number): void => {
      scheduler.obeyControl();
      reads.passOtherLogs(index).then(() => saves.requested(), fail);
    };
    scheduler.fillSlots();
    calls.batches?.feed(scheduler).catch(fail);
    this.follow(reads, calls.batches ?? scheduler, parts, saves).catch(fail);
    store.watchControl(obey).catch(fail);
    this.saveWhileIdle(reads, saves).catch(fail);
    await saves.run(signal);
  }

  private async follow(
    reads: EventReads,
    taker: EventTaker,
    { store, backlog }: { readonly store: ConsumerStore; readonly backlog: Backlog },
    saves: Saves,
  ): Promise<void> {
    while (!this.ending.signal.aborted)
      try {
        await reads.follow(taker);
      } catch (thrown) {
        if (!(thrown instanceof TrimmedError)) throw thrown;
        const isLoss = thrown.floor >= taker.next && (!this.beginsAtFloor || saves.hasSaved);
        if (isLoss && !(await store.acceptsTrim(thrown.floor)))
          throw trimmedEvents(this.instance.settings, backlog.next, thrown.floor);
        taker.passTo(thrown.floor + 1);
        saves.progressChanged();
      }
  }

  /** Keeps the saved progress near the end of the log while no event ends, so that no trim passes it. */
  private async saveWhileIdle(reads: EventReads, saves: Saves): Promise<void> {
    const { signal } = this.ending;
    while (!signal.aborted) {
      const { savedNext } = saves;
      await wait(IDLE_CHECK_MS, signal);
      if (saves.savedNext === savedNext && (await reads.isOutdated(savedNext))) saves.logsPassed();
    }
  }
}

/** The function that the scheduler calls for an event. For `consumeBatches`, it adds the rest of a batch. */
function callsOf(parts: BatchParts, progress: Progress): { handle: HandleEvent; batches: Batches | null } {
  const { handler } = parts.settings;
  if ('handle' in handler) return { handle: handler.handle, batches: null };
  const batches = new Batches(parts, handler.handleBatch, progress);
  return { handle: batches.handle, batches };
}
