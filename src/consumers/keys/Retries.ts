import { OLDEST_RETRY_TURN, PAUSE_SPREAD, RANKED_ATTEMPTS_MAX } from '../../limits/work';
import type { BehindKey, Wait } from '../backlog/BehindKey';
import type { WorkOptions } from '../backlog/WorkOptions';
import type { Alarm } from './Alarm';
import { WaitQueue } from './WaitQueue';
import { isFailing } from '../../shared/consumers/eventRecords';

/**
 * Decides when failing keys are tried again. A key pauses, is then due, and is then admitted to a slot.
 * Retries get at most half of the slots, since each may hang until its time limit.
 */
export class Retries {
  /** The number of keys that are not admitted. Only this class sets it. */
  size = 0;
  /** A key with few attempts is the most likely to succeed. A key that fails quickly holds up no other. */
  private readonly ranks = Array.from({ length: 2 * RANKED_ATTEMPTS_MAX }, () => new WaitQueue());
  private readonly admitted = new Set<BehindKey>();
  /** No key is due before this time. */
  private dueAt = Infinity;
  private turns = 0;
  private readonly clockOffset = Date.now() - performance.now();

  constructor(
    private readonly options: Pick<WorkOptions, 'slots'>,
    private readonly alarm: Alarm,
  ) {}

  /** The time in ms since 1970, by a clock that nobody can set. */
  get now(): number {
    return this.clockOffset + performance.now();
  }

  add(wait: Wait): void {
    wait.isEarly = false;
    this.rankOf(wait)?.add(wait);
    this.size++;
    this.dueAt = Math.min(this.dueAt, wait.dueAt);
    this.alarm.within(this.dueAt - this.now);
  }

  /** Removes a key that is not yet admitted. Returns whether there was one. */
  cancel({ wait }: BehindKey): boolean {
    if (wait === null || !isFailing(wait) || this.rankOf(wait)?.delete(wait) !== true) return false;
    this.size--;
    return true;
  }

  endPauses(): void {
    for (const rank of this.ranks) rank.endAll();
    this.dueAt = 0;
  }

  /** Returns the next due key, unless the retries have all their slots. */
  admit(): BehindKey | undefined {
    if (this.size === 0 || this.admitted.size >= this.options.slots / 2) return undefined;
    const { now, ranks } = this;
    const ends = now < this.dueAt ? [this.dueAt] : ranks.map(({ dueAt }) => dueAt);
    this.dueAt = Math.min(...ends);
    if (now < this.dueAt) {
      this.alarm.within(this.dueAt - now);
      return undefined;
    }
    const takesOldest = ++this.turns % OLDEST_RETRY_TURN === 0;
    const key = ranks[ends.findIndex((end) => end <= (takesOldest ? this.dueAt : now))]?.shift()?.key;
    if (key !== undefined) this.admitted.add(key);
    this.size--;
    return key;
  }

  /** Call it when any key's turn is over, before the key is added again. */
  endTurn(key: BehindKey): void {
    if (this.admitted.size > 0) this.admitted.delete(key);
  }

  /** Yields each wait that is here now, if it still is when its turn comes. */
  present(): Iterator<Wait, undefined> {
    const ranks = this.ranks.map((rank) => ({ rank, turns: rank.turns }));
    return (function* (): Generator<Wait, undefined> {
      for (const { rank, turns } of ranks)
        for (let wait = rank.after(); wait !== undefined;) {
          // The wait may be added again meanwhile, at another place.
          const { round, dueAt, turn } = wait;
          if (turn <= turns) yield wait;
          wait = rank.after({ round, dueAt, turn });
        }
    })();
  }

  private rankOf({ attempts, wasSlow }: Wait): WaitQueue | undefined {
    return this.ranks[2 * Math.min(Math.max(0, attempts - 1), RANKED_ATTEMPTS_MAX - 1) + Number(wasSlow)];
  }
}

/** The pause after this many failed attempts, ms. */
export function pauseMsAfter(attempts: number, [firstMs, longestMs]: WorkOptions['retryMs']): number {
  const doubledMs = firstMs * 2 ** (attempts - 1);
  return spread(Math.max(firstMs, Math.min(longestMs / (1 + PAUSE_SPREAD), doubledMs)));
}

/** Lengthens a pause a little, so that keys do not retry in step. */
export function spread(ms: number): number {
  return ms * (1 + PAUSE_SPREAD * Math.random());
}
