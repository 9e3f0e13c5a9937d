import type { Entry } from '../../entry/Entry';
import {
  LIMIT_NOTICE_MS,
  SURPLUS_EVENTS,
  SURPLUS_FROM_SHARE,
  SURPLUS_MS,
  READY_KEYS_MAX,
} from '../../limits/work';
import { BEHIND_KEYS_MAX, FAILING_KEYS_MAX } from '../../shared/consumers/recordLimits';
import type { BehindKey } from '../backlog/BehindKey';
import type { EventTaker } from '../backlog/MainReader';
import { atLimit, ENDED_WORKER } from '../records/workErrors';
import { FailingKeys, type FailingParts } from './FailingKeys';
import { KeyLoads, type LoadParts } from './KeyLoads';
import { PausedKeys } from './PausedKeys';
import { ReadyKeys } from './ReadyKeys';
import type { Suspects } from './Suspects';

interface QueueParts extends FailingParts, LoadParts {
  readonly suspects: Suspects;
}

/**
 * Decides which key is handed out next. A key that is behind is in one place at a time: {@link ReadyKeys},
 * {@link FailingKeys}, {@link PausedKeys}, {@link KeyLoads}, or with the caller of {@link next}. So its
 * events never overlap.
 */
export class KeyQueue implements EventTaker {
  /** Called when {@link next} may have a key again. */
  onReady = (): void => undefined;
  readonly failing: FailingKeys;
  private readonly ready = new ReadyKeys();
  private readonly paused = new PausedKeys(this.ready, () => this.onReady());
  private readonly loads: KeyLoads;
  private hasBegun = false;
  /** The events that the main reader has brought for keys that were behind already. */
  private surplus = { count: 0, endsAt: 0 };
  private limitNoticedAt = -Infinity;

  constructor(private readonly parts: QueueParts) {
    this.failing = new FailingKeys(parts, () => this.onReady());
    const onLoaded = (key: BehindKey | null): void => {
      if (key !== null) this.ready.putBack(key);
      this.onReady();
    };
    this.loads = new KeyLoads(parts, onLoaded, (key) => this.failing.retries.endTurn(key));
  }

  /** Whether no call may start. */
  get pausesAll(): boolean {
    return this.paused.pausesAll;
  }

  /** The keys that are behind, and have had a turn. */
  get begunCount(): number {
    return this.parts.backlog.behind.size - this.ready.newCount;
  }

  /**
   * Whether the main reader may go on. It stays just ahead of the workers, which keeps the progress small.
   * Keys that have had a turn do not count, or a few dozen busy ones would stop all others.
   */
  get hasCapacity(): boolean {
    const { backlog, options } = this.parts;
    const isWithinBudget = backlog.memory.bytes < backlog.budget();
    if (backlog.isInLogOrder) {
      const [key] = backlog.behind.values();
      if (key === undefined) return options.wanted > 0;
      // Its worker has up to two answers, and the third is read meanwhile.
      return key.isWhole && key.events.length < 3 * options.wanted && isWithinBudget;
    }
    if (this.isAtLimit) return false;
    const { newCount } = this.ready;
    return newCount < Math.min(options.wanted, READY_KEYS_MAX) && (isWithinBudget || newCount === 0);
  }

  /**
   * The events of busy keys overflow if the main reader is quicker than the workers. They are then read again
   * by key, which takes far longer. So the reader slows down, but goes on to find other keys.
   */
  get waitMs(): number {
    const { backlog } = this.parts;
    if (!this.hasCapacity) return Infinity;
    if (this.surplus.count < SURPLUS_EVENTS || backlog.memory.bytes < SURPLUS_FROM_SHARE * backlog.budget())
      return 0;
    const now = performance.now();
    if (now >= this.surplus.endsAt) this.surplus = { count: 0, endsAt: now + SURPLUS_MS };
    return this.surplus.count === 0 ? 0 : Math.ceil(this.surplus.endsAt - now);
  }

  /** The first event that neither is done nor waits in a pause. */
  get firstActive(): number {
    const { backlog } = this.parts;
    const isHeldUp = this.isAtLimit || (backlog.isInLogOrder && backlog.behind.size > 0);
    let first = isHeldUp ? Infinity : backlog.next;
    for (const key of backlog.behind.values())
      if (key.first < first && !this.isWaiting(key)) ({ first } = key);
    return first;
  }

  /** Queues the keys of the saved progress. Call it once the workers' options are known. */
  begin(): void {
    const { backlog, store, notices } = this.parts;
    this.hasBegun = true;
    for (const key of backlog.behind.values()) {
      const failure = backlog.failures.get(key.first);
      if (failure === undefined || store.isSkipped(key.first)) this.ready.add(key);
      else this.failing.inherit(key);
      if (failure?.endedLock === true) notices.keep(...this.noticeOfBlame(key.first, failure.attempts));
    }
  }

  take(event: Entry): void {
    const { backlog } = this.parts;
    const key = backlog.add(event);
    if (key !== null) this.ready.addNew(key);
    else if (!backlog.isInLogOrder) this.surplus.count++;
    if (key !== null && backlog.behind.size === BEHIND_KEYS_MAX)
      this.noticeLimit(`${BEHIND_KEYS_MAX} keys with unfinished events`);
    this.onReady();
  }

  /** Whether no other call may run in the process that gets this key's first event. */
  runsAlone(key: BehindKey): boolean {
    return this.parts.suspects.runsAlone(key.hash, key.first) || this.wasBlamed(key);
  }

  /**
   * The next key whose first event is in memory, and may run now. Return it with one of the methods below.
   */
  next(): BehindKey | undefined {
    const { backlog, store, options } = this.parts;
    const { retries } = this.failing;
    while (!this.loads.isFull && !this.pausesAll) {
      // A retry that needs no call frees its slot within this loop.
      for (let key = retries.admit(); key !== undefined; key = retries.admit()) this.ready.add(key);
      const key = this.ready.take();
      if (key === undefined) break;
      const [event] = key.events;
      if (event === undefined) {
        if (key.first < Infinity) this.loads.add(key);
      } else if (backlog.isDoneAhead(key) || store.isSkipped(key.first)) {
        this.finish(key.hash, key.first, null, key);
        this.giveBack(key);
      } else {
        // The main reader passes only due events, but a deploy may have raised `minAgeMs` since.
        const ms = options.dueTimes.msUntilDue(event);
        if (ms <= 0) return key;
        this.pause(key, ms, false);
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
    const key = known !== null && known.first < Infinity ? known : backlog.behind.get(hash);
    if (index < (key?.first ?? backlog.next)) return;
    const hasFailed = key !== undefined && backlog.failures.size > 0 && backlog.failures.has(key.first);
    if (hasFailed) {
      if (!this.parts.store.isSkipped(key.first)) this.failing.succeeded(key);
      this.wake(key);
    }
    if (key !== undefined) this.failing.retries.endTurn(key);
    suspects.reported(hash, index);
    saves.eventsDone(hash, index, hasFailed);
    backlog.finish(hash, index, at, key);
  }

  /** Returns a key that has had its turn. */
  add(key: BehindKey): void {
    key.returned();
    if (key.first < Infinity) this.ready.add(key);
  }

  /** Returns a key that keeps its turn. */
  giveBack(key: BehindKey): void {
    key.returned();
    if (key.first < Infinity) this.ready.putBack(key);
  }

  /** Returns a key whose first event has failed, in a call that began at this time. */
  failed(key: BehindKey, error: string, calledAt: number): void {
    this.failing.failed(key, error, calledAt);
    if (this.parts.backlog.failures.size >= FAILING_KEYS_MAX)
      this.noticeLimit(`${FAILING_KEYS_MAX} failing keys, so its target is probably down`);
  }

  /** Returns a key whose first event runs again after this time. That is no failure. */
  pause(key: BehindKey, ms: number, allKeys: boolean): void {
    key.returned();
    this.failing.retries.endTurn(key);
    this.paused.add(key, ms, allKeys || this.parts.backlog.isInLogOrder);
  }

  /** Returns a key whose first event ran alone when its worker was lost. */
  blame(key: BehindKey): void {
    const attempts = this.failing.blame(key);
    if (!this.hasBegun) return;
    key.unload();
    this.failing.retries.endTurn(key);
    this.failing.inherit(key);
    this.parts.notices.add(...this.noticeOfBlame(key.first, attempts));
  }

  /** Ends a key's pause, if it has one. Its next call is a new attempt. */
  endPause(key: BehindKey): void {
    this.failing.retries.endPause(key);
    this.paused.end(key);
  }

  endPauses(): void {
    for (const key of this.failing.retries.pausedKeys) this.failing.retries.endPause(key);
    this.paused.endAll();
  }

  /** Gives each failing event one call before its pause ends. That uses no attempt, and risks no crash. */
  tryFailing(): void {
    const { retries } = this.failing;
    for (const key of retries.pausedKeys) if (!this.wasBlamed(key)) retries.bringForward(key);
  }

  /** Lets the keys go on whose first events an operator has skipped. */
  obeySkips(): void {
    const { backlog, store } = this.parts;
    for (const key of backlog.behind.values()) if (store.isSkipped(key.first)) this.wake(key);
    this.loads.resume();
  }

  close(): void {
    this.failing.close();
    this.paused.close();
  }

  private get isAtLimit(): boolean {
    const { failures, behind } = this.parts.backlog;
    return failures.size >= FAILING_KEYS_MAX || behind.size >= BEHIND_KEYS_MAX;
  }

  private wasBlamed({ first }: BehindKey): boolean {
    const { failures } = this.parts.backlog;
    return failures.size > 0 && failures.get(first)?.endedLock === true;
  }

  private isWaiting(key: BehindKey): boolean {
    return this.failing.retries.isPaused(key) || this.paused.has(key) || this.loads.hasStopped(key);
  }

  /** Makes a key ready whose first event needs no call. It waits for no slot of the retries. */
  private wake(key: BehindKey): void {
    this.paused.end(key);
    if (this.failing.retries.cancel(key)) this.ready.add(key);
  }

  private noticeOfBlame(index: number, attempts: number): Parameters<QueueParts['notices']['add']> {
    const { failures } = this.parts.backlog;
    const lasts = (): boolean =>
      failures.get(index)?.endedLock === true && failures.get(index)?.attempts === attempts;
    return [{ code: 'LOCK_LOST', message: ENDED_WORKER, index, attempts }, lasts];
  }

  private noticeLimit(what: string): void {
    const { store, notices } = this.parts;
    if (performance.now() < this.limitNoticedAt + LIMIT_NOTICE_MS) return;
    this.limitNoticedAt = performance.now();
    notices.add(atLimit(store.name, what), () => this.isAtLimit);
  }
}
