import { LARGE_COUNT_KEPT_FACTOR, LATE_PAUSE_MS, WAITING_EVENTS_MAX } from '../../limits/consumers';
import type { GuardedNode } from '../../mokka/requests/KeptLogs';
import {
  countsIn,
  isFailing,
  isPause,
  REVIVED,
  type DeadRecord,
  type WaitingRecord,
} from '../../shared/consumers/eventRecords';
import { LISTED_EVENTS_MAX } from '../../shared/consumers/recordLimits';
import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { EventRecords } from '../records/EventRecords';

/** Counts events, and keeps the first ones after an index. */
export class FirstEvents<Event extends { readonly index: number }> {
  count = 0;
  private readonly kept: Event[] = [];
  private below = Infinity;

  constructor(
    private readonly most: number,
    private readonly after = 0,
  ) {}

  /** In the log's order. */
  get list(): readonly Event[] {
    this.cut();
    return this.kept;
  }

  add(event: Event): void {
    this.count++;
    if (event.index <= this.after || event.index >= this.below) return;
    if (this.kept.push(event) === 2 * this.most) this.cut();
  }

  private cut(): void {
    const [next] = this.kept.sort((a, b) => a.index - b.index).splice(this.most);
    this.below = next?.index ?? this.below;
  }
}

/** The records of one consumer's events, summed up. Skipped events are left out. */
export class EventCount {
  readonly failing: FirstEvents<WaitingRecord>;
  readonly paused: FirstEvents<WaitingRecord>;
  readonly dead: FirstEvents<DeadRecord>;
  /** The first events of the keys that wait for no pause. */
  readonly due = new FirstEvents<WaitingRecord>(WAITING_EVENTS_MAX + 1);
  allKeysUntil: number | null = null;

  constructor(after: number) {
    this.failing = new FirstEvents(LISTED_EVENTS_MAX, after);
    this.paused = new FirstEvents(LISTED_EVENTS_MAX, after);
    this.dead = new FirstEvents(LISTED_EVENTS_MAX, after);
  }
}

/**
 * Counts the waiting and the dead events of consumers, at any node. A large count is used again for a while.
 */
export class EventCounts {
  /** By the consumers' names. */
  private readonly large = new Map<string, { count: EventCount; control: number; endsAt: number }>();

  constructor(private readonly reads: GuardedNode['reads']) {}

  /** @param after the lists begin after this index */
  async of(consumer: SavedConsumer, after = 0): Promise<EventCount> {
    const { name, controlIndex: control } = consumer;
    const begunAt = performance.now();
    for (const [other, { endsAt }] of this.large) if (endsAt <= begunAt) this.large.delete(other);
    const kept = this.large.get(name);
    if (kept?.control === control && after === 0) return kept.count;
    const count = await this.count(consumer, after);
    const ms = performance.now() - begunAt;
    const isLarge = count.due.count + count.paused.count + count.dead.count > WAITING_EVENTS_MAX;
    if (isLarge && after === 0)
      this.large.set(name, { count, control, endsAt: begunAt + LARGE_COUNT_KEPT_FACTOR * ms });
    return count;
  }

  private async count(consumer: SavedConsumer, after: number): Promise<EventCount> {
    const { name, progress } = consumer;
    const { pairs } = this.reads;
    const count = new EventCount(after);
    const records = progress && new EventRecords(pairs, name, progress.generation);
    if (progress === null || records === null || !pairs.mayHave(records.keys.all)) return count;
    const now = Date.now();
    await records.eachWaiting((record, _, pair) => {
      const { hash, index, kind, dueAt } = record;
      if (!countsIn(progress, record) || consumer.isSkipped(index)) return;
      const hasEnded = pair <= (progress.waits?.endedTo ?? 0);
      // The record of an event that has run stays until the next save.
      const isPaused = isPause(record) && !hasEnded && dueAt > now - LATE_PAUSE_MS;
      if (isPaused) count.paused.add(record);
      else if (!hash.endsWith(REVIVED)) count.due.add(record);
      if (isFailing(record)) count.failing.add(record);
      if (kind === 'allKeys' && isPaused && dueAt > now)
        count.allKeysUntil = Math.max(count.allKeysUntil ?? 0, dueAt);
    });
    await records.eachDead((record) => count.dead.add(record));
    return count;
  }
}
