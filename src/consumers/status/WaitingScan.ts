import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { PrefixMap } from '../../collections/PrefixMap';
import type { Entry } from '../../entry/Entry';
import { mayCover, type OrderReach } from '../../entry/order';
import { COUNTED_LENGTH_MAX, COUNTED_LENGTH_MIN } from '../../limits/consumers';
import { CANDIDATES_MAX } from '../../limits/reads';
import type { GuardedNode } from '../../mokka/requests/KeptLogs';
import { waitAtMost } from '../../system/waitAtMost';
import { nameOf } from '../backlog/Backlog';
import { isEvent } from '../backlog/EventReads';
import { BackgroundRead } from '../records/BackgroundRead';
import { WaitingEvents, type ScannedEvent } from './WaitingEvents';
import { MiB } from '../../limits/bytes';

/** A count that nobody has asked for is kept this long, ms: many intervals of scrapes. */
export const COUNT_KEPT_MS = 600_000;

/** The logs, bytes and ms of one step of the scan. An append that comes meanwhile waits for its end. */
export const COUNT_STEP_LOGS = 256;
const COUNT_STEP_BYTES = MiB / 8;
export const COUNT_STEP_MS = 0.5;

/** After a step, the scan pauses this many times as long. So it takes a tenth of one core. */
const COUNT_PAUSE_FACTOR = 9;

/** The longest such pause, ms. A step may only seem long, because the process waited for a core. */
const COUNT_PAUSE_MS_MAX = 50;

interface Count {
  readonly events: WaitingEvents;
  /** Its share of COUNTED_LENGTH_MAX. */
  readonly length: number;
  readonly askedAt: number;
}

/**
 * The one scan of the log that counts the waiting events of all consumers. It runs only while a count that
 * someone has asked for is incomplete.
 */
export class WaitingScan {
  /** By the consumers' names, in the order in which they were last asked for. */
  private readonly counts = new Map<string, Count>();
  private length = 0;
  private readonly scan = new BackgroundRead(() => this.scanAll());

  constructor(private readonly reads: GuardedNode['reads']) {}

  /** Asks for a count up to the log's present end. null: the consumer has no progress, or memory is short. */
  add(consumer: SavedConsumer): WaitingEvents | null {
    const { name } = consumer;
    const { counts, reads } = this;
    const askedAt = performance.now();
    const events = counts.get(name)?.events ?? new WaitingEvents(consumer, (index) => this.eventAt(index));
    this.drop(name);
    for (const [other, count] of counts)
      if (askedAt - count.askedAt > COUNT_KEPT_MS) this.drop(other);
      else break;
    const length = Math.max(consumer.length, COUNTED_LENGTH_MIN);
    if (consumer.progress === null || this.length + length > COUNTED_LENGTH_MAX) return null;
    this.length += length;
    counts.set(name, { events, length, askedAt });
    events.update(consumer, reads.floor.logNumber, reads.committedLogNumber, askedAt);
    return events;
  }

  /** Takes a committed order to erase. */
  erased(order: OrderReach): void {
    for (const { events } of this.counts.values())
      if (mayCover(order, events.keyPrefix)) events.erasedTo(order.to);
  }

  /** Resolves when all counts are complete, or the log cannot be read. */
  run(): Promise<unknown> {
    return this.scan.run();
  }

  private eventAt(index: number): ScannedEvent | null {
    const [entry] = this.reads.readFrom(index, 1, 1);
    return entry === undefined ? null : eventOf(entry);
  }

  private drop(name: string): void {
    this.length -= this.counts.get(name)?.length ?? 0;
    this.counts.delete(name);
  }

  /**
   * Every second step reads for the count that is furthest back. It takes the others along as it reaches
   * them. The other steps go to each count in turn, so that no short one waits for a long one.
   */
  private async scanAll(): Promise<void> {
    for (let step = 0; ; step++) {
      const begunAt = performance.now();
      const all = [...this.counts.values()].map(({ events }) => events);
      for (const each of all) each.beginAfter(this.reads.floor.logNumber);
      const open = all.filter(({ isScanned }) => !isScanned);
      const inTurn = open[Math.floor(step / 2) % open.length];
      if (inTurn === undefined) return;
      const furthest = open.reduce((one, other) => (other.next < one.next ? other : one));
      this.step(step % 2 === 0 ? inTurn : furthest, open);
      await waitAtMost(
        Math.min(COUNT_PAUSE_MS_MAX, Math.ceil(COUNT_PAUSE_FACTOR * (performance.now() - begunAt))),
      );
    }
  }

  /** Reads the next logs that may have the prefix of one count. All counts of that prefix skip the others. */
  private step(chosen: WaitingEvents, open: readonly WaitingEvents[]): void {
    const endsAt = performance.now() + COUNT_STEP_MS;
    const prefix = Buffer.from(chosen.keyPrefix);
    const alike = open.filter(({ keyPrefix, next }) => keyPrefix === chosen.keyPrefix && next >= chosen.next);
    do {
      const { first, count } = this.reads.candidates(prefix, chosen.next);
      for (const each of alike) each.passTo(first);
      if (count >= CANDIDATES_MAX) {
        this.read(first, COUNT_STEP_LOGS, open);
        return;
      }
      if (count > 0) this.read(first, count, open);
    } while (!chosen.isScanned && performance.now() < endsAt);
  }

  private read(from: number, count: number, open: readonly WaitingEvents[]): void {
    const logs = this.reads.readFrom(from, COUNT_STEP_BYTES, count);
    const reached = open.filter(({ next }) => next >= from && next < from + logs.length);
    const byPrefix = new PrefixMap<WaitingEvents[]>();
    for (const each of reached) {
      const alike = byPrefix.get(each.keyPrefix);
      if (alike === undefined) byPrefix.set(each.keyPrefix, [each]);
      else alike.push(each);
    }
    const endsAt = performance.now() + COUNT_STEP_MS;
    let next = from;
    let takenAt = 0;
    for (const log of logs) {
      const event = eventOf(log);
      // Only a consumer's own events can take long. To end at another log would waste the rest of the read.
      if (event !== null)
        byPrefix.forPrefixesOf(event.key, (alike) => {
          for (const each of alike) each.take(event);
          takenAt = performance.now();
        });
      next++;
      if (takenAt >= endsAt) break;
    }
    for (const each of reached) each.passTo(next);
  }
}

function eventOf(entry: Entry): ScannedEvent | null {
  return isEvent(entry) ? { index: entry.logNumber, key: nameOf(entry), createdAt: entry.createdAt } : null;
}
