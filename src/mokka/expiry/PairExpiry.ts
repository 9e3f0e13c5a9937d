import type { RenewalResult } from '../../api';
import { keyTextOf } from '../../entry/payload';
import { FLUSH_EXPIRIES_MAX } from '../../limits/log';
import type { Clock, LogLimits } from '../context';
import type { RenewedPair } from '../messages/shapes';
import type { CommittedPairs } from '../pairs/CommittedPairs';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import { isRenewable, type PairTtl } from '../pairs/PairIndex';
import { QuorumTime } from './QuorumTime';
import { Timers } from './Timers';

/**
 * Expiries that a leader appends in a ms, and one more for each put with a TTL. More would delay the logs of
 * users.
 */
const EXPIRIES_A_MS = 8;

/**
 * For this time after a flush, ms, a tick appends no expiries. They wait for the next log of a user, and
 * share its sync.
 */
const EXPIRY_WAIT_MS = 5;

export interface ExpiryClocks {
  /** A monotonic clock. */
  readonly clock: Clock;
  /** On a leader: when a quorum was last heard, monotonic ms. */
  readonly quorumHeardAt: () => number;
  /** The cluster's time, ms since 1970; null while it is not trusted: see `ClockJumps.trustedTime`. */
  readonly trustedTime: () => number | null;
}

export interface PairExpiryParts extends ExpiryClocks {
  readonly limits: LogLimits;
  /** The clock for createdAt. */
  readonly wallClock: Clock;
  readonly committed: Pick<CommittedPairs, 'index'>;
  readonly pairs: Pick<LeaderPairs, 'isKnown' | 'logNumberOf'>;
  /**
   * Stages the delete of an expired pair as the leader's next entry, unless the disks have no room for it.
   * Returns whether it did.
   */
  readonly stageExpiry: (key: Buffer) => boolean;
}

/**
 * On a leader, for one term: deletes the pairs whose TTL has passed (docs/consensus.md, Expiry). Each
 * committed pair with a TTL has a timer. Those of renewable pairs run by {@link QuorumTime}, and the others
 * by the wall clock.
 */
export class PairExpiry {
  private readonly renewable = new Timers();
  private readonly dated = new Timers();
  private readonly time: QuorumTime;
  /**
   * The {@link QuorumTime} up to which renewable pairs may expire. It lags by one tick, so that all renewals
   * that arrived until then have been read.
   */
  private readUntil = 0;
  /** The next slot whose pair may be of an earlier term, and need a timer; Infinity once all have one. */
  private unstartedFrom = 0;
  /** The budget of the rate limit: how many expiries may still be appended. */
  private allowance = 0;
  private steppedAt = -Infinity;
  /** Whether a due pair has been left for the next call of {@link step}. */
  private isBehind = false;

  constructor(private readonly parts: PairExpiryParts) {
    this.time = new QuorumTime(parts.clock, parts.limits.QUORUM_GAP_MS_MAX);
  }

  get needsTicks(): boolean {
    return this.isBehind || this.renewable.dueBy(this.time.confirmed) !== undefined;
  }

  /** Whether {@link startEarlierPairs} has something to do. */
  get isStarting(): boolean {
    const { committed, pairs } = this.parts;
    return this.unstartedFrom < Infinity && committed.index.ttlCount > 0 && pairs.isKnown;
  }

  /**
   * Starts the timers of some pairs of earlier terms. It works in steps, so that a leader with a million such
   * pairs goes on sending heartbeats.
   */
  startEarlierPairs(): void {
    const { committed, limits } = this.parts;
    const { index } = committed;
    const end = Math.min(index.slotCount, this.unstartedFrom + limits.PAIR_STEP_ENTRIES);
    for (let slot = this.unstartedFrom; slot < end; slot++) {
      const ttl = index.ttlAt(slot);
      if (ttl !== null) this.start(slot, ttl);
    }
    this.unstartedFrom = end < index.slotCount ? end : Infinity;
  }

  /** Replaces or removes a slot's timer, after a put or delete of its key was indexed. */
  changed(slot: number): void {
    const { committed, pairs } = this.parts;
    if (!pairs.isKnown) return;
    this.renewable.delete(slot);
    this.dated.delete(slot);
    const ttl = committed.index.ttlAt(slot);
    if (ttl === null) return;
    this.start(slot, ttl);
    this.allowance++;
  }

  /**
   * Restarts the timers of pairs. The results hold once a quorum has confirmed that this node still leads.
   *
   * @returns null if the leader has yet to index a pair. The caller tries again.
   */
  renew(renewed: readonly RenewedPair[]): RenewalResult[] | null {
    if (!this.parts.pairs.isKnown) return null;
    const results = renewed.map((pair) => this.renewPair(pair));
    return results.every((result) => result !== null) ? results : null;
  }

  /** Called every few ms. Returns whether {@link step} should follow. */
  tick(now: number): boolean {
    if (!this.parts.pairs.isKnown) return false;
    this.readUntil = this.time.confirmed;
    if (!this.renewable.isEmpty) this.time.advance(this.parts.quorumHeardAt());
    return now - this.steppedAt >= EXPIRY_WAIT_MS;
  }

  /**
   * Appends some expiries, first those of renewable pairs. Each is chosen and appended at once, so no renewal
   * comes in between.
   */
  step(now: number, hasCapacity: () => boolean): void {
    const { renewable, dated } = this;
    this.isBehind = false;
    if (renewable.isEmpty && dated.isEmpty) return;
    this.allowance = Math.min(FLUSH_EXPIRIES_MAX, this.allowance + (now - this.steppedAt) * EXPIRIES_A_MS);
    this.steppedAt = now;
    this.expire(renewable, this.readUntil, hasCapacity);
    if (!dated.isEmpty) this.expire(dated, this.date, hasCapacity);
  }

  /**
   * The time by which pairs with a long TTL expire: the earlier of the cluster's time and this leader's
   * clock. The leader may have dated a put by a clock that is minutes behind the cluster's. By the cluster's
   * time alone, that pair would expire too soon.
   */
  private get date(): number {
    const { trustedTime, wallClock } = this.parts;
    return Math.min(trustedTime() ?? -Infinity, wallClock.now());
  }

  private expire(timers: Timers, time: number, hasCapacity: () => boolean): void {
    const { committed, pairs, stageExpiry } = this.parts;
    for (let timer = timers.dueBy(time); timer !== undefined; timer = timers.dueBy(time)) {
      this.isBehind = this.allowance < 1 || !hasCapacity();
      if (this.isBehind) return;
      const key = Buffer.from(committed.index.keyTextAt(timer.slot), 'latin1');
      if (pairs.logNumberOf(key) === timer.logNumber && !stageExpiry(key)) return;
      timers.delete(timer.slot);
      this.allowance--;
    }
  }

  private renewPair({ key, logNumber }: RenewedPair): RenewalResult | null {
    const { committed, pairs } = this.parts;
    if (logNumber === 0 || pairs.logNumberOf(key) !== logNumber) return 'changed';
    const keyText = keyTextOf(key);
    const slot = committed.index.slotOf(keyText);
    if (slot === undefined || committed.index.get(keyText)?.logNumber !== logNumber) return null;
    const ttl = committed.index.ttlAt(slot);
    if (ttl === null || !isRenewable(ttl)) return 'unrenewable';
    this.start(slot, ttl);
    return 'renewed';
  }

  private start(slot: number, ttl: PairTtl): void {
    const { logNumber, createdAt, ttlMs } = ttl;
    if (isRenewable(ttl)) this.renewable.set({ slot, logNumber, dueAt: this.time.now() + ttlMs });
    else this.dated.set({ slot, logNumber, dueAt: createdAt + ttlMs });
  }
}
