import { RECORD_NUMBER_MAX } from '../../shared/consumers/recordLimits';
import { AHEAD_EVENTS_MAX, type WorkAnswer, type WorkRequest } from '../../shared/consumers/work';
import type { LogEntry } from '../../shared/contract';
import type { HandlerContext } from '../consumerContract';
import { inBackground, NOTHING, onAbort, onTimeout, wait, waitAtMost, type Cancel } from '../waits';
import type { Batches } from './Batches';
import { callsBlock, skipped } from './consumerErrors';
import {
  CONTENDED_RUNS,
  GIVE_BACK_WINDOWS,
  LAST_SAVE_MS,
  LATE_CRASH_MS,
  LONG_ANSWER_EVENTS,
  SHARED_COMMITS_MAX,
} from './consumerLimits';
import { FetchAhead } from './FetchAhead';
import { HandlerCall, type CallParts } from './HandlerCall';
import { HeldEvents, type Run } from './HeldEvents';
import type { Caller, ProcessCalls } from './ProcessCalls';
import { describeForRecord, failedEventOf, type Report } from './reports';
import { pauseIn } from './RetryLater';
import { isGiveUp } from './GiveUp';

export interface CallsParts extends CallParts {
  readonly report: Report;
  readonly process: ProcessCalls;
  /** null for `consume`. */
  readonly batches: Batches | null;
}

/** The fields of a request that say what a worker can take. */
export type Wanted = Pick<WorkRequest, 'limit' | 'batch' | 'ahead' | 'alone'>;

/**
 * Calls the handler for the events that one worker has. A run has one call at a time, so a key's never
 * overlap.
 */
export class Calls implements Caller {
  readonly held: HeldEvents;
  readonly fetchAhead: FetchAhead;
  /** Called when there may be something to tell the leader. */
  onChange = NOTHING;
  /** Resolves when the aborted handlers have returned. Only this class sets it. */
  abortedCalls: Promise<void> = Promise.resolve();
  /** Whether the last calls have had many conflicts. The next request says so, and resets it. */
  isContended = false;
  isQueued = false;
  private readonly calls: HandlerCall[] = [];
  /** The runs whose calls a skip has aborted. */
  private readonly dropped = new WeakSet<Run>();
  private readonly concurrency: number;
  /** Whether a stop has begun, or the work has ended. Reading a signal for each call would slow a backlog. */
  private isEnding = false;
  /** Whether it has an event that must run alone. */
  private hasAlone = false;
  /** The calls since that was last decided, and how often conflicts have repeated them. */
  private recent = { calls: 0, conflicts: 0 };
  private hasReportedBlocks = false;
  private cancelGiveBack: Cancel | null = null;
  private onLastCall = NOTHING;

  constructor(private readonly parts: CallsParts) {
    const { settings, process, signal } = parts;
    this.concurrency = settings.order === 'log' ? 1 : settings.concurrency;
    this.held = new HeldEvents(settings.order === 'log');
    this.fetchAhead = new FetchAhead(this.concurrency);
    process.add(this);
    onAbort(signal, () => this.abort(signal.reason));
  }

  get running(): number {
    return this.calls.length;
  }

  get canStart(): boolean {
    if (!this.held.hasReady || this.calls.length >= this.concurrency) return false;
    // No timer has ended the pair if the process was suspended or blocked.
    this.parts.lock.check();
    return !this.isEnding;
  }

  get wanted(): Wanted {
    const { process, batches, commits } = this.parts;
    const { size, runCount } = this.held;
    const alone = process.aloneOf(this);
    const batch = batches?.size;
    if (alone !== 'no')
      return { limit: alone === 'now' && size === 0 && !this.isEnding ? 1 : 0, batch, ahead: 0, alone };
    const { slots } = this;
    const limit = Math.max(0, slots - runCount);
    const surplus = size - (slots - limit) * (batch ?? 1);
    const ahead = slots === 0 ? 0 : Math.min(AHEAD_EVENTS_MAX, Math.max(0, this.fetchAhead.events - surplus));
    // Calls that share a commit must begin together, or they need two commits from then on.
    const together = batch ?? (commits.isUsed ? Math.min(this.concurrency, SHARED_COMMITS_MAX) : 1);
    return { limit, batch, ahead: ahead - (ahead % together), alone };
  }

  /** Takes the events of an answer, and its orders. */
  take(answer: WorkAnswer): void {
    const { process } = this.parts;
    const { held } = this;
    const { events, abort, alone, isPaused = false } = answer;
    // An answer may have left before the leader knew of this worker's pause.
    if (events.length > 0 && !this.isEnding && !held.pausesAll) {
      held.add(answer);
      this.hasAlone = alone === 'now';
      this.planGiveBack();
    }
    if (abort.length > 0) this.letGo(new Set(abort));
    if (isPaused || alone === 'soon') held.giveBack();
    this.hasAlone &&= held.size > 0;
    if (!this.isEnding) process.setAlone(this, alone !== undefined || this.hasAlone);
    // The next request leaves only when the event loop turns, and the leader should prepare its answer
    // meanwhile.
    if (events.length >= LONG_ANSWER_EVENTS) onTimeout(0, () => process.wake(this));
    else process.wake(this);
  }

  start(): void {
    const run = this.held.next();
    if (run !== undefined) this.call(run).catch(this.parts.fail);
  }

  slotsChanged(): void {
    if (this.slots === 0 && !this.hasAlone) this.held.giveBack();
    this.onChange();
  }

  callsBlock(callMs: number): void {
    const { settings, process, report } = this.parts;
    if (this.hasReportedBlocks || process.blocks.slots >= this.concurrency) return;
    this.hasReportedBlocks = true;
    report(callsBlock(settings, callMs, process.blocks.slots));
  }

  /** Gives back what has not begun. Resolves when no call runs. */
  async stop(): Promise<void> {
    this.isEnding = true;
    this.held.giveBack();
    this.onChange();
    if (this.calls.length > 0) await new Promise<void>((resolve) => (this.onLastCall = resolve));
  }

  private get slots(): number {
    return this.isEnding ? 0 : Math.min(this.concurrency, this.parts.process.slotsOfEach);
  }

  private async call(run: Run): Promise<void> {
    const { lock, batches, process, signal } = this.parts;
    const calledAt = performance.now();
    const entry = run.entries[run.at];
    const call = new HandlerCall(
      this.parts,
      process.slices,
      run,
      batches?.callOf(run, lock.identity) ?? this.callOf(entry),
    );
    let failure: { readonly thrown: unknown } | null = null;
    run.running = batches?.count ?? 1;
    this.calls.push(call);
    try {
      await call.start();
    } catch (thrown) {
      failure = { thrown };
      // After a timeout or a skip, a call may run on for ever. It must not hold up each later stop.
      this.awaitAtEnd(waitAtMost(LAST_SAVE_MS, call.returned, lock.signal));
      // A second promise of the call may yet end the process. The leader should then blame this event.
      if (this.hasAlone) await wait(LATE_CRASH_MS, signal);
    }
    this.calls.splice(this.calls.indexOf(call), 1);
    if (call.conflicts > 0 || this.recent.conflicts > 0) this.countConflicts(call.conflicts);
    // A call that was cut off stays held, so that the leader suspects it.
    if (!signal.aborted && failure === null) this.succeeded(run, calledAt);
    else if (!signal.aborted && entry !== undefined) this.failed(run, entry, failure?.thrown, calledAt);
    if (this.isEnding) this.held.giveBack();
    if (this.calls.length === 0) this.onLastCall();
    process.callEnded(this);
    this.onChange();
  }

  private countConflicts(conflicts: number): void {
    const { recent } = this;
    recent.conflicts += conflicts;
    if (++recent.calls + recent.conflicts < CONTENDED_RUNS) return;
    this.isContended = 2 * recent.conflicts >= recent.calls;
    this.recent = { calls: 0, conflicts: 0 };
  }

  private callOf(entry: LogEntry | undefined): (context: HandlerContext) => unknown {
    const { handler } = this.parts.settings;
    return (context) => 'handle' in handler && entry !== undefined && handler.handle(entry, context);
  }

  private succeeded(run: Run, calledAt: number): void {
    const { batches } = this.parts;
    const count = batches?.count ?? 1;
    batches?.succeeded(run, calledAt);
    this.held.finished(run, count);
    this.fetchAhead.callEnded(count, calledAt);
  }

  private failed(run: Run, entry: LogEntry, thrown: unknown, calledAt: number): void {
    const { settings, control, batches, report } = this.parts;
    const { held } = this;
    const pause = pauseIn(thrown);
    if (this.dropped.has(run) || control.isSkipped(run.indexes[run.at] ?? 0)) held.drop(run);
    else if (pause !== null) {
      held.ended(run, {
        retryInMs: Math.min(Math.ceil(pause.ms), RECORD_NUMBER_MAX),
        allKeys: pause.allKeys,
      });
      if (pause.allKeys) held.giveBack();
      else this.fetchAhead.callEnded(1, calledAt);
    } else if (batches?.failed(run, thrown) === true) held.finished(run, 0);
    else {
      const giveUp = isGiveUp(thrown);
      // Other failures do not count, so a target that is down gets few calls that the leader cannot slow.
      if (giveUp) this.fetchAhead.callEnded(1, calledAt);
      held.ended(run, { error: describeForRecord(thrown), giveUp: giveUp || undefined });
      report(
        thrown,
        failedEventOf(entry, run.attempt, giveUp || run.attempt >= (settings.maxAttempts ?? Infinity)),
      );
    }
  }

  /** Aborts the calls that have one of these events, and gives back all that have not begun. */
  private letGo(indexes: ReadonlySet<number>): void {
    this.held.giveBack();
    for (const call of this.calls) {
      const { events: run } = call;
      const count = this.parts.batches?.count ?? 1;
      const index = run.indexes.slice(run.at, run.at + count).find((each) => indexes.has(each));
      if (index === undefined) continue;
      this.dropped.add(run);
      call.abort(skipped(index));
    }
  }

  /** Events that wait here for long could run at another worker. */
  private planGiveBack(): void {
    const ms = GIVE_BACK_WINDOWS * this.fetchAhead.windowMs;
    this.cancelGiveBack ??= inBackground(ms, () => {
      const { held } = this;
      const waits = ({ indexes, at, running }: Run): boolean => indexes.length - at > running;
      const [oldest] = held.runs.filter(waits);
      this.cancelGiveBack = null;
      if (oldest === undefined || this.hasAlone) return;
      if (performance.now() - oldest.takenAt >= ms)
        held.giveBack(Math.max(0, this.slots - this.calls.length), this.parts.batches?.size);
      this.planGiveBack();
      this.onChange();
    });
  }

  private awaitAtEnd(returned: Promise<void>): void {
    this.abortedCalls = this.abortedCalls.then(() => returned);
  }

  private abort(reason: unknown): void {
    this.isEnding = true;
    this.cancelGiveBack?.();
    this.held.giveBack();
    for (const call of this.calls) {
      call.abort(reason);
      this.awaitAtEnd(call.returned);
    }
    this.parts.process.remove(this);
  }
}
