import { CLIENT_TURN_ROUND_TRIPS, CLIENT_WASTED_ROUND_TRIPS_MAX } from '../clientLimits';
import { onTimeout } from '../waits';
import type { PairRead } from './Read';

/**
 * The attempts that wait for a turn on one key, not counting retries. In a longer queue, many waits would
 * time out together. Further attempts read at once, and those that write then queue as retries.
 */
export const CLIENT_TURN_WAITERS_MAX = 64;

/** A longer read has probably waited for an election, and must not make turns and gaps as long, ms. */
const CLIENT_ROUND_TRIP_MS_MAX = 250;

/** They stop for the time of this many longest turns. So useless turns take about 1 % of the time. */
const CLIENT_TURNS_CLOSED_FACTOR = 300;

/** The longest stop of a key's turns, ms. The program may use the key in another way by then. */
const CLIENT_TURNS_CLOSED_MS_MAX = 30_000;

/**
 * After this many turns without a read, a client leaves the key alone for CLIENT_GAP_ROUND_TRIPS. Other
 * clients can commit only then: at any other time, a commit comes between their read and their own.
 */
export const CLIENT_TURNS_BEFORE_GAP = 24;

/** A longer gap lets other clients in sooner, but gives up more of the time that the turns have saved. */
const CLIENT_GAP_ROUND_TRIPS = 5;

/**
 * For this time after another client's write of a key, each turn reads it, ms. With gaps alone, that client
 * would wait about five times as long.
 */
const CLIENT_SHARED_KEY_MS = 5_000;

/** An attempt that wants a turn. */
export interface Waiter {
  /** A retry goes before all first attempts, since its transaction has waited before. */
  readonly isRetry: boolean;
  /** Ends the wait, with the turn or without. It may be called again. */
  wake(): void;
}

/**
 * The queue of one contended key. One attempt at a time has the turn, from its read of the key until the
 * answer to its commit. Turns only avoid conflicts: the conditions of a commit keep it correct.
 *
 * Turns do harm if most functions are slow, wait for each other, or only read the key. So the queue counts
 * the round trips that such turns waste. If they outnumber the commits, it closes for a while.
 */
export class KeyTurns {
  /** Only this class sets `isOpen` and `holder`. */
  isOpen = false;
  holder: Waiter | null = null;
  private readonly retries = new Set<Waiter>();
  private readonly firstAttempts = new Set<Waiter>();
  /** The key's pair after the last commit, and when that was confirmed, monotonic ms. */
  private last: { readonly pair: PairRead; readonly at: number } | null = null;
  /** The gets that wait for the holder's commit: see {@link nextPair}. */
  private readonly bystanders = new Set<(pair: PairRead | null) => void>();
  /** The time of the last read, or of a quicker commit since. */
  private roundTripMs = 0;
  /** The commits since the last read that left other clients no time. */
  private commitsInARow = 0;
  /** The last index of the client's last commit that had read the key. */
  private ownIndex = Infinity;
  /** Until then each turn reads the key, which gives other writers time, monotonic ms. */
  private sharedUntil = -Infinity;
  private wastedRoundTrips = 0;
  /** How long the queue has closed last. That time doubles if it closes again within as long. */
  private closedMs = 0;
  private closedUntil = -Infinity;

  /** How long a function may keep the turn after its read. A timer takes at least 1 ms. */
  get turnMs(): number {
    return CLIENT_TURN_ROUND_TRIPS * Math.max(1, this.roundTripMs);
  }

  /** How long the holder must leave the key to other clients, before it reads; null if no gap is due. */
  get gapMs(): number | null {
    return this.commitsInARow < CLIENT_TURNS_BEFORE_GAP ? null : CLIENT_GAP_ROUND_TRIPS * this.roundTripMs;
  }

  /** Whether a further first attempt would wait too long. */
  get isFull(): boolean {
    return this.firstAttempts.size >= CLIENT_TURN_WAITERS_MAX;
  }

  /** Opens the queue, unless it has closed a moment ago. Returns whether it is open. */
  open(): boolean {
    return (this.isOpen ||= performance.now() >= this.closedUntil);
  }

  join(waiter: Waiter): void {
    this.queueOf(waiter).add(waiter);
    if (this.holder === null) this.passOn();
  }

  /** Ends a wait or a turn. It may be called again. */
  leave(waiter: Waiter, wastedRoundTrips = 0): void {
    this.queueOf(waiter).delete(waiter);
    waiter.wake();
    if (this.holder !== waiter) return;
    this.answerBystanders(null);
    this.wastedRoundTrips += wastedRoundTrips;
    if (this.wastedRoundTrips >= CLIENT_WASTED_ROUND_TRIPS_MAX) this.close();
    this.passOn();
  }

  /**
   * The pair of the last commit, if it is probably current for a get that was called at `askedAt`. A
   * transaction that was called after that commit gets none: its program may have changed the key between.
   */
  lastPair(calledAt: number, askedAt: number): PairRead | null {
    const { last } = this;
    if (last !== null && calledAt < last.at && askedAt <= last.at + this.turnMs)
      return { ...last.pair, isAssumed: true };
    // The holder reads the key, so no commit is near.
    this.last = null;
    this.answerBystanders(null);
    return null;
  }

  /**
   * The pair that the holder is about to commit, for a get out of turn. That commit is sent after the get's
   * call, so it confirms the pair as a read would. Callers that begin their next transaction at once then
   * cost no reads. Returns null if no commit is near. Resolves with null if none comes within a turn's time.
   */
  nextPair(): Promise<PairRead | null> | null {
    if (this.holder === null || !this.hasJustCommitted || this.gapMs !== null) return null;
    return new Promise((resolve) => {
      const answer = (pair: PairRead | null): void => {
        cancel();
        this.bystanders.delete(answer);
        resolve(pair);
      };
      const cancel = onTimeout(this.turnMs, () => answer(null));
      this.bystanders.add(answer);
    });
  }

  /** The holder has read the key from a node, which took this time. */
  wasRead(ms: number): void {
    this.roundTripMs = Math.min(ms, CLIENT_ROUND_TRIP_MS_MAX);
    this.commitsInARow = 0;
  }

  /** The holder sends a commit that changes the key. */
  committing(): void {
    if (this.hasJustCommitted) this.commitsInARow++;
    this.last = null;
  }

  /** The holder's commit is confirmed after this time. `pair` is null if it has only appended to the key. */
  committed(pair: PairRead | null, ms: number): void {
    const at = performance.now();
    this.answerBystanders(pair);
    this.last = pair === null || at < this.sharedUntil ? null : { pair, at };
    this.roundTripMs = Math.min(this.roundTripMs, ms);
    this.wastedRoundTrips = Math.max(0, this.wastedRoundTrips - 1);
  }

  /**
   * A commit of this client that ends at `index` has found the pair of `readIndex`. If that pair is later
   * than the client's commit before, somebody else writes the key.
   */
  noteCommit(readIndex: number, index: number): void {
    if (readIndex > this.ownIndex) this.sharedUntil = performance.now() + CLIENT_SHARED_KEY_MS;
    this.ownIndex = index;
  }

  /** Whether the last commit has left no time for a read yet, and the next one is not sent. */
  private get hasJustCommitted(): boolean {
    return this.last !== null && performance.now() - this.last.at <= this.roundTripMs / 2;
  }

  private answerBystanders(pair: PairRead | null): void {
    for (const answer of this.bystanders) answer(pair);
  }

  private queueOf({ isRetry }: Waiter): Set<Waiter> {
    return isRetry ? this.retries : this.firstAttempts;
  }

  private passOn(): void {
    const [next = null] = this.retries.size > 0 ? this.retries : this.firstAttempts;
    this.holder = next;
    if (next === null) return;
    this.queueOf(next).delete(next);
    next.wake();
  }

  private close(): void {
    this.isOpen = false;
    const isSoon = performance.now() - this.closedUntil < this.closedMs;
    const ms = Math.max(CLIENT_TURNS_CLOSED_FACTOR * this.turnMs, isSoon ? 2 * this.closedMs : 0);
    this.closedMs = Math.min(ms, CLIENT_TURNS_CLOSED_MS_MAX);
    this.closedUntil = performance.now() + this.closedMs;
    this.wastedRoundTrips = 0;
    this.last = null;
    for (const waiter of [...this.retries, ...this.firstAttempts]) this.leave(waiter);
  }
}
