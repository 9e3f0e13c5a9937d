import type { LogEntry } from '../../shared/contract';
import { BehindKey } from './BehindKey';
import { READ_AHEAD_LENGTH, READ_AHEAD_SHARES_MIN } from './consumerLimits';
import type { Failure, Mark, MarkedEvent, Progress } from '../../shared/consumers/records';
import { deleteOrRenew } from './deleteOrRenew';

/**
 * Knows which events are done, at the instance that works. It is the saved progress with all that has
 * happened since. It sends nothing, and has no timer.
 */
export class Backlog {
  /** The first log that the main reader has not passed. */
  next: number;
  /** That field of the progress. Only `consumeBatches` sets it. */
  finishedBefore: number | undefined;
  /**
   * The marks up to this index were trimmed before this instance could read them; 0 if none were. So it is
   * unknown which events up to there are done, and none of them may run.
   */
  marksFloor = 0;
  /** The keys with unfinished events before `next`, by their hashes. Only this class changes it. */
  behind = new Map<string, BehindKey>();
  /** The failures by the indexes of their events. Only this class changes it. */
  readonly failures = new Map<number, Failure>();
  /** For each key, the last mark of a predecessor whose event the progress does not show as done. */
  private readonly inherited = new Map<string, { readonly event: number; readonly at: number }>();
  /** For each key whose commit may be stored: the lowest index that its mark can have. */
  private readonly commits = new Map<BehindKey, number>();
  private readonly inheritedMarksFrom: number;
  readonly generation: string;

  constructor(
    { generation, next, behind, marksFrom }: Progress,
    readonly hashOf: (key: string) => string,
    /** The index of a committed log. The mark of each later commit comes after it. */
    private committed: number,
  ) {
    this.generation = generation;
    this.next = next;
    this.inheritedMarksFrom = marksFrom;
    for (const [hash, first] of Object.entries(behind)) this.behind.set(hash, new BehindKey(hash, first));
  }

  /** The first log that is still needed. All events before it are done. */
  get needed(): number {
    let needed = this.next;
    for (const { first } of this.behind.values()) needed = Math.min(needed, first);
    return needed;
  }

  /** The length of the events that one key may keep in memory. */
  get keyBudget(): number {
    return READ_AHEAD_LENGTH / Math.max(READ_AHEAD_SHARES_MIN, this.behind.size);
  }

  /** The record to save. */
  progress(): Progress {
    const { generation, next, needed, finishedBefore } = this;
    const behind = Object.fromEntries([...this.behind].map(([hash, { first }]) => [hash, first]));
    return { generation, next, behind, marksFrom: this.marksFrom(needed), needed, finishedBefore };
  }

  /** Takes a predecessor's mark, which has the index `at`. Call it in the log's order, before any event. */
  inheritMark({ keyHash, index }: MarkedEvent, at: number): void {
    const key = this.behind.get(keyHash);
    if (index < (key?.first ?? this.next)) return;
    this.inherited.set(keyHash, { event: index, at });
    // The key's earlier events are done too, and may be trimmed.
    if (index < this.next) this.behind.set(keyHash, new BehindKey(keyHash, index));
    else this.behind.delete(keyHash);
  }

  /** Takes the failures that a predecessor has saved, if their events are still unfinished. */
  inheritFailures(saved: ReadonlyMap<number, Failure | null>): void {
    for (const { first } of this.behind.values()) {
      const failure = saved.get(first);
      if (failure != null) this.failures.set(first, failure);
    }
  }

  /** Takes the main reader's next event. Returns its key, unless that was behind already. */
  add(event: LogEntry): BehindKey | null {
    const hash = this.hashOf(event.log.key);
    const known = this.behind.get(hash);
    const key = known ?? new BehindKey(hash);
    this.behind.set(hash, key);
    key.add(event, this.keyBudget);
    this.next = event.index + 1;
    return known === undefined ? key : null;
  }

  /** Records that no event is left to take before this index. */
  passTo(next: number): void {
    this.next = Math.max(this.next, next);
  }

  /** Whether a predecessor has done the key's first event. */
  isMarked({ hash, first }: BehindKey): boolean {
    return first <= (this.inherited.get(hash)?.event ?? 0);
  }

  /** Whether the key's first event, which has just succeeded, has a mark in the log. */
  hasMark(key: BehindKey): boolean {
    return this.commits.has(key) || this.isMarked(key);
  }

  /** Call it before a commit for the key's first event is sent. Returns the mark for that commit. */
  beginCommit(key: BehindKey): Mark {
    this.commits.set(key, this.committed + 1);
    return { generation: this.generation, done: [{ keyHash: key.hash, index: key.first }] };
  }

  /** Records that the log with this index is committed. */
  committedTo(index: number): void {
    this.committed = Math.max(this.committed, index);
  }

  /** The key's first event is done. Returns whether the key has more. */
  done(key: BehindKey): boolean {
    this.close(key);
    key.shift();
    return this.keepIfBehind(key);
  }

  /** Ends the read that has searched a stopped key's first event after a trim. Returns whether it has one. */
  resume(key: BehindKey, found: number): boolean {
    key.endRead([], found, 0);
    return this.keepIfBehind(key);
  }

  /** The key's first event has failed, and no commit of it can be stored. */
  failed(key: BehindKey, failure: Failure): void {
    this.failures.set(key.first, failure);
    this.postpone(key);
    key.unload();
  }

  /** The key's first event will run later, and no commit of it can be stored. */
  postpone(key: BehindKey): void {
    this.commits.delete(key);
  }

  /** Drops the failure and the marks of the key's first event, which will never run again. */
  close(key: BehindKey): void {
    this.commits.delete(key);
    this.failures.delete(key.first);
    if (this.inherited.get(key.hash)?.event === key.first) this.inherited.delete(key.hash);
  }

  private keepIfBehind(key: BehindKey): boolean {
    if (key.first === Infinity) this.behind = deleteOrRenew(this.behind, key.hash);
    return key.first < Infinity;
  }

  /** The lowest index of a mark whose event the progress does not show as done. */
  private marksFrom(needed: number): number {
    // A successor must either read the trimmed marks, or learn of their trim.
    if (needed <= this.marksFloor) return this.inheritedMarksFrom;
    let from = this.committed + 1;
    for (const at of this.commits.values()) from = Math.min(from, at);
    // A marked event may have been skipped with the trimmed ones, and then was never closed.
    for (const [hash, { event, at }] of this.inherited)
      if (event >= (this.behind.get(hash)?.first ?? this.next)) from = Math.min(from, at);
    return from;
  }
}
