import { KEY_AT, keyEnd, type Entry } from '../../entry/Entry';
import { KEY_SHARES_MIN, LISTED_RECORDS_MAX } from '../../limits/work';
import { keyHashOf } from '../../shared/consumers/keyHash';
import type { Control, MarkedEvent, Progress } from '../../shared/consumers/records';
import { BehindKey } from './BehindKey';
import { KeysByIndex } from './KeysByIndex';
import { Revivals } from './Revivals';
import { isPause, ONLY, REVIVED, type WaitingRecord } from '../../shared/consumers/eventRecords';

/** A key's last event that is done, although the progress cannot show that yet. */
interface DoneAhead {
  readonly event: number;
  /** The index of its mark; null if it has none. */
  at: number | null;
}

/**
 * Knows which events are done. It is the saved progress with all that has happened since. It sends nothing,
 * and has no timer.
 */
export class Backlog {
  /** The first log that the main reader has not passed. */
  next: number;
  /** That field of the progress. Only workers of batches set it. */
  finishedBefore: number | undefined;
  /** The marks up to this index were trimmed before this leader could read them; 0 if none were. */
  marksFloor = 0;
  /** Whether there may be dead events. */
  hasDead = false;
  /**
   * The keys with unfinished events before `next`, by their hashes: those that the progress lists, and those
   * that have records. A key keeps a record until it has caught up. Only this class changes them.
   */
  readonly behind = new Map<string, BehindKey>();
  readonly recorded = new Map<string, BehindKey>();
  readonly recordedAt = new KeysByIndex();
  /** The keys whose records must be written or deleted. Each save takes them. */
  readonly changed = new Set<BehindKey>();
  readonly memory = { bytes: 0 };
  readonly revivals = new Revivals(this.memory);
  readonly isInLogOrder: boolean;
  private readonly doneAhead = new Map<string, DoneAhead>();
  private readonly hashOfName: (key: string) => string;

  constructor(
    control: Pick<Control, 'generation' | 'order'>,
    private readonly saved: Progress,
    /** The memory that this consumer may use now, in bytes. */
    readonly budget: () => number,
  ) {
    this.isInLogOrder = control.order === 'log';
    this.hashOfName = keyHashOf(control);
    this.next = saved.next;
    this.finishedBefore = saved.finishedBefore;
    for (const [hash, first] of Object.entries(saved.behind))
      this.behind.set(hash, new BehindKey(hash, this.memory, first));
  }

  /** The first log that is still needed. All events before it are done. */
  get needed(): number {
    let needed = Math.min(this.next, this.recordedAt.first);
    for (const { first } of this.behind.values()) needed = Math.min(needed, first);
    return needed;
  }

  /** `next` for a save. In the log's order it is just past the unfinished event, since 0.8.0 reads it so. */
  get nextToSave(): number {
    return this.isInLogOrder ? Math.min(this.next, this.needed + 1) : this.next;
  }

  /** The bytes of the events that one key may keep in memory. Half of the budget is for first events. */
  get keyBudget(): number {
    const budget = this.budget();
    if (this.isInLogOrder) return budget;
    return this.memory.bytes > budget / 2 ? 0 : budget / Math.max(KEY_SHARES_MIN, this.behind.size);
  }

  /** The results that only a mark can save, and that have none. */
  get unmarkedAhead(): MarkedEvent[] {
    const events: MarkedEvent[] = [];
    for (const [keyHash, { event: index, at }] of this.doneAhead)
      if (index < this.firstOf(keyHash)) this.doneAhead.delete(keyHash);
      else if (at === null) events.push({ keyHash, index });
    return events;
  }

  /** All keys with unfinished events. There may be half a million. */
  get keys(): BehindKey[] {
    return [...this.behind.values(), ...this.recorded.values(), ...this.revivals.keys.values()];
  }

  keyOf(hash: string): BehindKey | undefined {
    const { behind, recorded, revivals } = this;
    const key = behind.get(hash);
    if (key !== undefined || recorded.size + revivals.keys.size === 0) return key;
    return recorded.get(hash) ?? revivals.keys.get(hash);
  }

  /** The key whose first event this is. */
  keyAt(index: number): BehindKey | undefined {
    const isIt = ({ first }: BehindKey): boolean => first === index;
    return (
      this.recordedAt.at(index) ?? this.behind.values().find(isIt) ?? this.revivals.keys.values().find(isIt)
    );
  }

  hashOf(event: Entry): string {
    return this.hashOfName(nameOf(event));
  }

  /** The record to save. @param position all marks up to this index were given to {@link finish} */
  progress(position: number): Progress {
    const { needed, nextToSave: next, finishedBefore } = this;
    // With a prototype, V8 would make a hidden class for each key, which takes five times as long.
    const behind = Object.create(null) as Record<string, number>;
    for (const { hash, first } of this.behind.values()) behind[hash] = first;
    const version = this.needsVersion2 ? 2 : 1;
    if (version === 1) for (const { hash, first } of this.recorded.values()) behind[hash] = first;
    const marksFrom = this.marksFrom(needed, position);
    return { version, generation: this.saved.generation, next, behind, marksFrom, needed, finishedBefore };
  }

  /**
   * Takes a waiting record that counts. Returns its key; null if the record is outdated.
   *
   * @param known the key, if it is known already
   */
  inheritRecord(
    { hash, index, isOnly }: WaitingRecord,
    end: string,
    known: BehindKey | undefined,
  ): BehindKey | null {
    const counts = hash.endsWith(REVIVED)
      ? known !== undefined && this.revivals.prefer(known, index)
      : index >= (known?.first ?? 0);
    if (!counts) return null;
    const key = known ?? new BehindKey(hash, this.memory, index);
    if (key.record !== null) this.recordedAt.delete(key, key.first);
    key.record = null;
    key.unload(index, isOnly);
    this.record(key, end);
    return key;
  }

  /** Takes a mark from before this leader's lock, which has the index `at`. Call it before any event. */
  inheritMark({ keyHash, index }: MarkedEvent, at: number): void {
    const first = this.firstOf(keyHash);
    if (index < first || keyHash.endsWith(REVIVED)) return;
    // The key's earlier events are done too, and may be trimmed.
    const key = this.keyOf(keyHash);
    key?.unload(index < this.next ? index : Infinity);
    if (key !== undefined) this.moved(key, first);
    this.finish(keyHash, index, at);
  }

  /** The key has this record from the next save on. */
  record(key: BehindKey, end: string): void {
    const isNew = key.record === null && key.revived === null;
    key.record = end;
    if (!isNew) return;
    this.behind.delete(key.hash);
    this.recorded.set(key.hash, key);
    this.recordedAt.add(key);
  }

  /** Takes the main reader's next event. Returns its key, if that was not behind before and is now. */
  add(event: Entry): BehindKey | null {
    const name = nameOf(event);
    const hash = this.hashOfName(name);
    const known = this.keyOf(hash);
    const isDone = known === undefined && this.doneAhead.size > 0 && this.isDone(hash, event.logNumber);
    this.next = event.logNumber + 1;
    if (isDone) return null;
    const key = known ?? new BehindKey(hash, this.memory);
    key.name ??= name;
    key.add(event, known === undefined || this.isInLogOrder ? Infinity : this.keyBudget);
    if (key.record?.endsWith(ONLY) === true) this.changed.add(key);
    if (known !== undefined) return null;
    this.behind.set(hash, key);
    return key;
  }

  /** Records that no event is left to take before this index. */
  passTo(next: number): void {
    this.next = Math.max(this.next, next);
  }

  isDone(hash: string, index: number): boolean {
    if (hash.endsWith(REVIVED)) return this.keyOf(hash)?.first !== index;
    return index < this.firstOf(hash) || index <= (this.doneAhead.get(hash)?.event ?? 0);
  }

  /** Whether a mark or a report covers the first event of a key that is behind. */
  isDoneAhead({ hash, first }: BehindKey): boolean {
    return this.doneAhead.size > 0 && first <= (this.doneAhead.get(hash)?.event ?? 0);
  }

  /** A key's events up to an index are done. @param at the index of the mark that says so, if one does */
  finish(hash: string, index: number, at: number | null = null, key = this.keyOf(hash)): void {
    if (key !== undefined && key.first <= index) {
      const { first } = key;
      if (key.revived === null) key.dropTo(index);
      else this.revivals.finish(key, index);
      if (key.revived === null || first === index) this.moved(key, first);
      if (key.revived !== null) return;
    }
    if (index < Math.min(key?.first ?? Infinity, this.next)) return;
    const known = this.doneAhead.get(hash);
    if (known === undefined || known.event < index) this.doneAhead.set(hash, { event: index, at });
    else if (known.event === index) known.at ??= at;
  }

  /** Ends the read that has searched a stopped key's first event after a trim. Returns whether it has one. */
  resume(key: BehindKey, found: number): boolean {
    const { first } = key;
    key.endRead([], found);
    this.moved(key, first);
    return key.first < Infinity;
  }

  /** An instance of 0.8.0 knows no records of events. It can take over while it would only miss attempts. */
  private get needsVersion2(): boolean {
    const { recorded } = this;
    if (this.hasDead || recorded.size > LISTED_RECORDS_MAX) return true;
    return recorded.values().some(({ wait }) => wait !== null && isPause(wait));
  }

  /** The event that was this key's first one is done. */
  private moved(key: BehindKey, before: number): void {
    const { hash, first } = key;
    key.wait = null;
    if (key.record === null) {
      if (first === Infinity) this.behind.delete(hash);
      return;
    }
    this.changed.add(key);
    if (key.revived !== null) return;
    this.recordedAt.delete(key, before);
    if (first < Infinity) this.recordedAt.add(key);
    else this.recorded.delete(hash);
  }

  /** The key's first log that the progress does not show as done. */
  private firstOf(hash: string): number {
    return this.keyOf(hash)?.first ?? this.next;
  }

  /** The lowest index of a mark whose event the progress does not show as done. */
  private marksFrom(needed: number, position: number): number {
    // The next leader may not have trimmed these marks and their events yet.
    if (needed <= this.marksFloor) return this.saved.marksFrom;
    let from = position + 1;
    for (const [hash, { event, at }] of this.doneAhead)
      if (at !== null && event >= this.firstOf(hash)) from = Math.min(from, at);
    return from;
  }
}

export function nameOf({ bytes }: Entry): string {
  return bytes.toString('utf8', KEY_AT, keyEnd(bytes));
}
