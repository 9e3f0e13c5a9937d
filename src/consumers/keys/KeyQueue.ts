import {
  BEGIN_SOON_MS,
  BEGIN_STEP_KEYS,
  KEY_LOADS_MAX,
  SAVED_PAUSE_MS,
  READY_KEYS_MAX,
} from '../../limits/work';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import { isFailing, isPause, REVIVED, type DeadRecord } from '../../shared/consumers/eventRecords';
import { Wait, type BehindKey } from '../backlog/BehindKey';
import { ENDED_WORKER, slowed } from '../records/workErrors';
import { Alarm } from './Alarm';
import { BLAME, FailingKeys } from './FailingKeys';
import { Intake, type IntakeParts } from './Intake';
import { KeyLoads } from './KeyLoads';
import { PausedKeys } from './PausedKeys';
import { ReadyKeys } from './ReadyKeys';
import { Slowdown } from './Slowdown';
import type { Suspects } from './Suspects';

interface QueueParts extends IntakeParts {
  readonly node: Pick<ConsumerNode, 'reads'>;
  readonly suspects: Suspects;
  readonly signal: AbortSignal;
}

/**
 * Decides which key is handed out next. A key that is behind is in one place at a time: {@link ReadyKeys},
 * {@link FailingKeys}, {@link PausedKeys}, {@link KeyLoads}, among the dying, or with the caller of
 * {@link next}. So its events never overlap.
 */
export class KeyQueue {
  /** Called when {@link next} may have a key again. */
  onReady = (): void => undefined;
  readonly intake: Intake;
  readonly failing: FailingKeys;
  private readonly alarm = new Alarm(() => this.onReady());
  readonly slowdown = new Slowdown(this.alarm);
  private readonly ready = new ReadyKeys(this.slowdown);
  readonly paused = new PausedKeys(this.ready, this.alarm);
  private readonly loads: KeyLoads;
  private hasBegun = false;
  private admitsRetry = false;

  constructor(
    private readonly parts: QueueParts,
    triedAt?: number,
  ) {
    this.intake = new Intake(parts, this.ready, () => this.onReady());
    this.failing = new FailingKeys(parts, this.alarm, triedAt);
    this.loads = new KeyLoads(parts, this);
  }

  /** Whether no call may start. */
  get pausesAll(): boolean {
    return this.paused.pausesAll || this.parts.store.control.pausedAt !== undefined;
  }

  /** The keys that the progress lists, and that have had a turn. */
  get begunCount(): number {
    return this.parts.backlog.behind.size - this.ready.newCount;
  }

  /** The first event that neither is done nor waits in a pause. It looks at every key. */
  get firstActive(): number {
    const { backlog } = this.parts;
    const isHeldUp = this.intake.isAtLimit || (backlog.isInLogOrder && backlog.keyOf('log') !== undefined);
    let first = isHeldUp ? Infinity : backlog.next;
    for (const key of backlog.keys) if (key.first < first && !this.isWaiting(key)) ({ first } = key);
    return first;
  }

  /**
   * Queues the saved keys that others must wait for. Call it once the workers' options are known. Returns the
   * rest for {@link queueRest}, those that are due soon first.
   */
  async begin(): Promise<BehindKey[]> {
    const { node, backlog, notices } = this.parts;
    const soon = Date.now() + BEGIN_SOON_MS;
    const early: BehindKey[] = [];
    const late: BehindKey[] = [];
    let count = 0;
    this.hasBegun = true;
    for (const key of backlog.keys) {
      const { wait } = key;
      if (wait?.kind === 'blamed') notices.keep(...this.noticeOfBlame(wait));
      if (
        wait?.kind === 'allKeys' ||
        wait?.kind === 'blamed' ||
        (key.record === null && key.revived === null)
      )
        this.queue(key);
      else ((wait?.dueAt ?? 0) < soon ? early : late).push(key);
      if (++count % (8 * BEGIN_STEP_KEYS) === 0) await node.reads.turn();
    }
    return early.concat(late);
  }

  /** Events are handed out meanwhile, since half a million keys take seconds. A few take no turn. */
  async queueRest(keys: readonly BehindKey[], onQueued: () => void): Promise<void> {
    const { node, signal } = this.parts;
    for (const [at, key] of keys.entries()) {
      if (at % BEGIN_STEP_KEYS === BEGIN_STEP_KEYS - 1) await node.reads.turn();
      if (signal.aborted) return;
      this.queue(key);
    }
    this.failing.early.allQueued();
    onQueued();
  }

  revive(record: DeadRecord): void {
    const key = this.parts.backlog.revivals.add(record);
    if (key !== null && this.hasBegun) this.queue(key);
  }

  /** Whether no other call may run in the process that gets this key's first event. */
  runsAlone(key: BehindKey): boolean {
    return this.parts.suspects.runsAlone(key.hash, key.first) || key.wait?.kind === 'blamed';
  }

  /** Reads the events of the keys whose pauses have ended, just ahead of the workers. */
  admit(): void {
    const { backlog, options } = this.parts;
    const { ready, loads } = this;
    while (this.hasBegun && loads.count < KEY_LOADS_MAX / 2 && !this.pausesAll) {
      const count = ready.resumedCount + loads.count;
      if (
        count >= Math.min(options.wanted, READY_KEYS_MAX) ||
        (count > 0 && backlog.memory.bytes > backlog.budget())
      )
        return;
      const key = this.slowdown.pass('again', this.nextDue);
      if (key === undefined) return;
      this.load(key, (loaded) => ready.addResumed(loaded));
    }
  }

  /**
   * The next key whose first event is in memory, and may run now. Return it with one of the methods below.
   *
   * @param worker the index of the pair of the worker that will get it
   */
  next(worker: number): BehindKey | undefined {
    const { backlog, store, options } = this.parts;
    while (!this.pausesAll) {
      const key = this.nextEarly(worker) ?? (this.loads.isFull ? undefined : this.ready.take());
      if (key === undefined) break;
      const [event] = key.events;
      if (event === undefined) this.load(key, (loaded) => this.ready.putBack(loaded));
      else if (backlog.isDoneAhead(key) || store.isSkipped(key.first)) this.drop(key);
      else {
        // The main reader passes only due events, but a deploy may have raised `minAgeMs` since.
        const ms = options.dueTimes.msUntilDue(event);
        if (ms <= 0) return key;
        this.endTurn(key);
        this.paused.addYoung(key, ms);
      }
    }
    return undefined;
  }

  /**
   * A key's events up to an index are done, wherever the key is.
   *
   * @param at the index of their mark, if they have one
   * @param known the key, if the caller has it. That saves a look-up.
   */
  finish(hash: string, index: number, at: number | null = null, known: BehindKey | null = null): void {
    const { backlog, suspects, saves } = this.parts;
    const key = known !== null && known.first < Infinity ? known : backlog.keyOf(hash);
    if (key === undefined ? index < backlog.next || hash.endsWith(REVIVED) : index < key.first) return;
    if (key?.wait != null && (key.revived === null || index === key.first)) this.wake(key);
    if (key !== undefined) this.endTurn(key);
    suspects.reported(hash, index);
    saves.eventsDone();
    backlog.finish(hash, index, at, key);
  }

  /** Returns a key that has had its turn. One that has waited must not get ahead of the others that have. */
  add(key: BehindKey): void {
    key.returned();
    if (key.first === Infinity) return;
    if ((key.record !== null || key.revived !== null) && key.wait === null && this.paused.hasDue)
      this.queue(key);
    else this.ready.add(key);
  }

  /** Returns a key that keeps its turn. */
  giveBack(key: BehindKey): void {
    key.returned();
    if (key.first < Infinity) this.ready.putBack(key);
  }

  /** Returns a key whose first event needs no call. */
  drop(key: BehindKey): void {
    this.finish(key.hash, key.first, null, key);
    this.giveBack(key);
  }

  /** Returns a key whose first event has failed, in a call that began at this time. */
  failed(key: BehindKey, error: string, calledAt: number, maxAttempts = Infinity): void {
    const { store, notices, saves } = this.parts;
    const attempts = this.failing.attemptOf(key);
    this.endTurn(key);
    if (attempts >= maxAttempts) this.die(key, error);
    else this.failing.failed(key, error, calledAt);
    if (!this.slowdown.failed()) return;
    notices.add(slowed(store.name), () => this.slowdown.isOn);
    saves.progressChanged();
  }

  /** Returns a key whose first event is given up. It goes on once that is stored. */
  die(key: BehindKey, error: string, attempts = this.failing.attemptOf(key)): void {
    const { writes, saves } = this.parts;
    const index = key.first;
    const onDead = (): void => {
      this.finish(key.hash, index, null, key);
      this.add(key);
      this.onReady();
    };
    this.endTurn(key);
    writes.addDeath(key, { attempts, error: this.failing.toSave(error) }, onDead);
    void saves.now();
  }

  /** Lets a key's first event die if it has ended its worker at its last attempt. Returns whether it does. */
  diesOfCrash(key: BehindKey): boolean {
    const { wait } = key;
    if (wait?.kind !== 'blamed' || wait.isEarly || wait.attempts < this.parts.options.maxAttempts)
      return false;
    this.die(key, BLAME, wait.attempts);
    return true;
  }

  /** Returns a key whose first event runs again after this time. That is no failure. */
  pause(key: BehindKey, ms: number, allKeys: boolean): void {
    const { backlog, saves } = this.parts;
    const kind = allKeys || backlog.isInLogOrder ? 'allKeys' : 'paused';
    const isRepeated = key.wait?.kind === kind;
    key.returned();
    this.endTurn(key);
    // The clock shows whole ms, and the pause must not end early.
    key.wait = new Wait(key, kind, key.attempts, Date.now() + ms + 1);
    this.paused.add(key.wait);
    saves.waitChanged(key, isRepeated && ms < SAVED_PAUSE_MS);
  }

  /** Returns a key whose first event ran alone when its worker was lost. */
  blame(key: BehindKey): void {
    const wait = this.failing.blame(key);
    if (!this.hasBegun) return;
    key.unload();
    this.endTurn(key);
    this.failing.inherit(wait);
    this.parts.notices.add(...this.noticeOfBlame(wait));
  }

  /** Takes the last blame of an event back. */
  acquit(index: number): void {
    const key = this.parts.backlog.keyAt(index);
    if (key !== undefined && this.failing.acquit(key)) this.queue(key);
  }

  /** Ends a key's pause, if it has one. Its next call is a new attempt. */
  endPause(key: BehindKey): void {
    this.failing.endPause(key);
    if (this.paused.cancel(key)) this.ready.addResumed(key);
  }

  endPauses(): void {
    this.failing.retries.endPauses();
    this.paused.endAll();
  }

  /** Lets the keys go on whose first events an operator has skipped. */
  obeySkips(): void {
    const { backlog, store } = this.parts;
    const { recordedAt } = backlog;
    const recorded = (store.control.skipped ?? []).flatMap((index) => recordedAt.at(index) ?? []);
    for (const keys of [
      recorded,
      recordedAt.upTo(store.skippedTo),
      backlog.behind.values(),
      backlog.revivals.keys.values(),
    ])
      for (const key of keys) if (store.isSkipped(key.first)) this.wake(key);
    this.loads.resume();
  }

  endTurn(key: BehindKey): void {
    this.failing.endTurn(key);
  }

  loadEnded(): void {
    this.admit();
    this.onReady();
  }

  close(): void {
    this.hasBegun = false;
    this.alarm.close();
  }

  /** Puts a key where its wait belongs. */
  private queue(key: BehindKey): void {
    const { wait } = key;
    if (key.first === Infinity) return;
    if (
      (wait === null && key.record === null && key.revived === null) ||
      this.parts.store.isSkipped(key.first)
    )
      this.ready.add(key);
    else if (wait !== null && isFailing(wait)) this.failing.inherit(wait);
    else
      this.paused.add(
        (key.wait = wait !== null && isPause(wait) ? wait : new Wait(key, 'ready', 0, Date.now())),
      );
  }

  private load(key: BehindKey, place: (key: BehindKey) => void): void {
    if (key.events.length > 0) place(key);
    else if (key.first < Infinity) this.loads.add(key, place);
  }

  /** Retries and paused keys take turns. */
  private readonly nextDue = (): BehindKey | undefined => {
    const { paused } = this;
    const { retries } = this.failing;
    this.admitsRetry = !this.admitsRetry;
    return this.admitsRetry ? (retries.admit() ?? paused.admit()) : (paused.admit() ?? retries.admit());
  };

  /**
   * A key that was read for a new worker goes to any other once that worker is gone, or its pause is over.
   */
  private nextEarly(worker: number): BehindKey | undefined {
    const { early, retries } = this.failing;
    if (retries.size > 0 && !this.loads.isFull) {
      const key = this.slowdown.pass('again', () => early.admit(worker));
      if (key !== undefined) this.load(key, (loaded) => early.ready.push(loaded));
    }
    const [key] = early.ready;
    if (key === undefined) return undefined;
    const mayTake = early.worker === worker || early.worker === 0 || (key.wait?.dueAt ?? 0) <= retries.now;
    return mayTake ? early.ready.shift() : undefined;
  }

  private isWaiting(key: BehindKey): boolean {
    const { wait } = key;
    const isPausing =
      wait?.isQueued === true && wait.dueAt > (isFailing(wait) ? this.failing.retries.now : Date.now());
    return isPausing || this.paused.isYoung(key) || this.loads.hasStopped(key);
  }

  /** Makes a key ready whose first event needs no call. It waits for no slot of the retries. */
  private wake(key: BehindKey): void {
    if (this.paused.cancel(key) || this.failing.retries.cancel(key)) this.ready.addResumed(key);
  }

  private noticeOfBlame(wait: Wait): Parameters<QueueParts['notices']['add']> {
    const { key, attempts } = wait;
    return [
      { code: 'LOCK_LOST', message: ENDED_WORKER, index: key.first, attempts },
      () => key.wait === wait,
    ];
  }
}
