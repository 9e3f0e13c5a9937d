import type { Entry } from '../../entry/Entry';
import {
  LIMIT_NOTICE_MS,
  READY_KEYS_MAX,
  SURPLUS_EVENTS,
  SURPLUS_FROM_SHARE,
  SURPLUS_MS,
} from '../../limits/work';
import { BEHIND_KEYS_MAX } from '../../shared/consumers/recordLimits';
import type { EventTaker } from '../backlog/MainReader';
import type { RecordWrites } from '../backlog/RecordWrites';
import { atLimit } from '../records/workErrors';
import type { FailingParts } from './FailingKeys';
import type { LoadParts } from './KeyLoads';
import type { ReadyKeys } from './ReadyKeys';

export interface IntakeParts extends FailingParts, LoadParts {
  readonly writes: RecordWrites;
}

/** Takes new events from the main reader, and decides how fast that reads. */
export class Intake implements EventTaker {
  /** The events that the main reader has brought for keys that were behind already. */
  private surplus = { count: 0, endsAt: 0 };
  private limitNoticedAt = -Infinity;

  constructor(
    private readonly parts: IntakeParts,
    private readonly ready: ReadyKeys,
    private readonly onReady: () => void,
  ) {}

  get isAtLimit(): boolean {
    const { writes, backlog } = this.parts;
    return writes.isFull || backlog.behind.size >= BEHIND_KEYS_MAX;
  }

  /**
   * Whether the main reader may go on. It stays just ahead of the workers, which keeps the progress small.
   * Keys that have had a turn do not count, or a few dozen busy ones would stop all others.
   */
  get hasCapacity(): boolean {
    const { backlog, options } = this.parts;
    const isWithinBudget = backlog.memory.bytes < backlog.budget();
    if (backlog.isInLogOrder) {
      const key = backlog.keyOf('log');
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

  take(event: Entry): void {
    const { backlog } = this.parts;
    const key = backlog.add(event);
    if (key !== null) this.ready.addNew(key);
    else if (!backlog.isInLogOrder) this.surplus.count++;
    if (backlog.behind.size === BEHIND_KEYS_MAX) this.parts.saves.progressChanged();
    this.onReady();
  }

  /** Tells the workers if the consumer takes no new events. Call it when a save has moved keys to records. */
  checkLimit(): void {
    const { store, notices, writes } = this.parts;
    if (!this.isAtLimit || performance.now() < this.limitNoticedAt + LIMIT_NOTICE_MS) return;
    this.limitNoticedAt = performance.now();
    const what = writes.isFull
      ? 'waiting or dead events for which the cluster’s records have no room'
      : `${BEHIND_KEYS_MAX} keys with unfinished events`;
    notices.add(atLimit(store.name, what), () => this.isAtLimit);
  }
}
