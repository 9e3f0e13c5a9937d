import { RETAIN_POLL_MS, CLOCK_APART_MS } from '../limits/trims';
import type { Retain } from '../api';
import { ENTRY_BYTES_MIN } from '../entry/Entry';
import { LENGTH_BYTES } from '../entry/entryFrames';
import { TRIM_BYTES } from '../entry/trim';
import type { LogStore, LogPart } from '../storage/LogStore';
import type { LogLimits, Clock } from './context';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import type { KeptLogs } from './requests/KeptLogs';
import type { ClockJumps } from './status/ClockJumps';
import type { ReadableLog } from './log/LocalLog';

/**
 * Retention copies at most this many bytes for each byte that the trim frees. So it cannot copy the same
 * pairs for ever.
 */
export const COPIED_PER_FREED_MAX = 8;

/** The most files of its store that a leader examines in one check of `settings.retain`. */
export const RETAIN_PARTS_A_POLL = 64;

/**
 * How often, in ms, a leader trims by `settings.retain` while disks are full, or by `retain.bytes` while the
 * log grows. Each check is a walk over file names and the index of pairs in memory.
 */
export const RETAIN_FULL_POLL_MS = 1000;

/**
 * How often, in ms, a leader checks for a trim while its store is near the limit in its settings: often
 * enough that the store does not fill up at 100 MiB a second. It also checks this often while it waits
 * for the first log to keep.
 */
export const RETAIN_EXCESS_POLL_MS = 100;

export const DAY_MS = 86_400_000;

/**
 * Trims the log as `settings.retain` says. The leader polls its store now and then, after each of its trims,
 * and with `bytes` whenever a file is closed. It proposes a trim when one of the settings allows a whole file
 * of its store to be removed.
 *
 * `logs` and `days` keep the entries by which retries of pushes are recognised, so that no retry is refused
 * as too old sooner than without a trim. `bytes` does not keep those entries, and neither does a trim for
 * full disks, because disk space is short then.
 *
 * `logs` and `days` also stop before the first of the {@link KeptLogs}, and trim nothing until it is known.
 * If the disks stay full, they go on by one file at a time.
 *
 * No trim frees the bytes of present pairs, so those bytes do not count towards `bytes`. Files that hold
 * little else stay until a later file makes copying their pairs worthwhile, or the store is full.
 *
 * A trim cannot be undone, and clocks are set wrong now and then. So a log's age is measured by the time of
 * the cluster, which is the median of its members' clocks. After a jump of that time, trimming by age pauses
 * for a while.
 */
export class Retention {
  private polledAt = -Infinity;
  /** The commitIndex and the last index of the last closed file, at the last poll. */
  private polled = { commitIndex: 0, lastFileEnd: 0 };
  /** If the last poll proposed a trim: the next poll comes as soon as the floor has reached this index. */
  private nextPollFloor = Infinity;
  private awaitsFirstKept = false;
  private readonly age: LogAge;

  constructor(
    private readonly retain: Retain,
    private readonly log: ReplicatedLog,
    private readonly store: Pick<LogStore, 'trimmable' | 'receipts' | 'excess'>,
    clusterTime: Clock,
    private readonly jumps: Pick<ClockJumps, 'trustedTime'>,
    private readonly limits: LogLimits,
    private readonly kept: Pick<KeptLogs, 'first' | 'mayPass'> = {
      first: () => Infinity,
      mayPass: () => false,
    },
  ) {
    this.age = new LogAge(log.localLog, store, clusterTime);
  }

  /** Called every few ms. */
  tick(now: number): void {
    const oldBefore = this.oldBefore();
    const isFull = this.log.fullness !== null;
    if (!this.isPollDue(now, isFull) || this.waitsForPairs) return;
    this.polledAt = now;
    const { readIndex, takesPushes, localLog } = this.log;
    this.nextPollFloor = Infinity;
    this.awaitsFirstKept = false;
    if (readIndex === null || !takesPushes) return;
    const parts = this.store.trimmable();
    this.polled = { commitIndex: readIndex, lastFileEnd: parts.at(-1)?.last ?? 0 };
    let floorIndex = this.due(parts, isFull, oldBefore);
    const firstKept = floorIndex > localLog.floor.index ? this.kept.first() : Infinity;
    this.awaitsFirstKept = firstKept === null;
    if (firstKept !== Infinity) {
      const safeIndex = this.due(parts, isFull, oldBefore, firstKept ?? 0);
      const needsMore = safeIndex <= localLog.floor.index && this.kept.mayPass();
      floorIndex = needsMore ? Math.min(floorIndex, this.nextStep(parts, firstKept)) : safeIndex;
    }
    if (floorIndex <= localLog.floor.index) return;
    this.log.leading?.proposeTrim(floorIndex);
    this.nextPollFloor = localLog.floor.index + 1;
  }

  /** The last log that `days` or `logs` would trim from this node's files, if none had to be kept; or 0. */
  dueLogNumber(): number {
    const { localLog } = this.log;
    const parts = this.store.trimmable();
    const oldBefore = this.oldBefore();
    const due = this.due(parts, false, oldBefore);
    const dueAnyway = Math.max(localLog.floor.index, this.due(parts, false, null, 0));
    return due > dueAnyway ? localLog.logNumberAt(due) : 0;
  }

  /**
   * Whether polls must wait: the pairs' bytes are not known yet, or a trim has made copies, so that some
   * pairs are in the store twice.
   */
  private get waitsForPairs(): boolean {
    const { leading, pairs } = this.log;
    return pairs.isUsed && leading !== null && (!leading.pairs.isKnown || leading.copies.isTrimming);
  }

  private isPollDue(now: number, isFull: boolean): boolean {
    const { localLog, readIndex } = this.log;
    const waited = now - this.polledAt;
    if (waited >= RETAIN_POLL_MS || localLog.floor.index >= this.nextPollFloor) return true;
    if (waited >= RETAIN_EXCESS_POLL_MS && (this.awaitsFirstKept || this.excess > 0)) return true;
    const grows = this.retain.bytes !== undefined && (readIndex ?? 0) > this.polled.commitIndex;
    if (waited >= RETAIN_FULL_POLL_MS && (isFull || grows)) return true;
    return grows && (this.store.trimmable().at(-1)?.last ?? 0) > this.polled.lastFileEnd;
  }

  /**
   * The index up to which the log should be trimmed, which is the last index of a file; 0 if no trim is due.
   */
  private due(
    parts: readonly LogPart[],
    isFull: boolean,
    oldBefore: number | null,
    firstKept = Infinity,
  ): number {
    const { pairs } = this.log;
    const bytesToFree = this.bytesToFree(parts);
    const oldTo = oldBefore === null ? 0 : this.age.madeBefore(oldBefore, parts);
    let due = 0;
    let first = 0;
    let freed = 0;
    let copied = 0;
    for (const part of parts.slice(0, RETAIN_PARTS_A_POLL)) {
      const isDueByBytes = freed < bytesToFree;
      if (!isDueByBytes && !this.isDueByDaysOrLogs(part, isFull, oldTo, firstKept)) break;
      const held = pairs.index.heldBytes(first, part.last);
      first = part.last + 1;
      copied += held;
      freed += part.bytes - held;
      const isFileWorthCopies = isWorthCopies(part.bytes - held, held);
      const isTrimWorthCopies = isFull || isWorthCopies(freed, copied);
      if (isFileWorthCopies && isTrimWorthCopies) due = part.last;
    }
    const staysFull = due === 0 && isFull && this.excess > 0;
    return staysFull ? this.dueToCloseFile(parts) : due;
  }

  /**
   * The next floor for disks that no trim of whole safe files has relieved. The remaining safe logs go first,
   * because a follower's file may end among them. After that it is the end of the first file.
   */
  private nextStep(parts: readonly LogPart[], firstKept: number | null): number {
    const { localLog } = this.log;
    const lastSafe = (firstKept ?? 0) - 1;
    if (lastSafe > localLog.floor.logNumber) return localLog.indexOfCommitted(lastSafe);
    return parts.find(({ last }) => last > localLog.floor.index)?.last ?? 0;
  }

  /** The bytes beyond `retain.bytes`, or the store's excess if that is more. */
  private bytesToFree(parts: readonly LogPart[]): number {
    if (this.retain.bytes === undefined) return 0;
    const fileBytes = parts.reduce((sum, { bytes }) => sum + bytes, 0);
    const pairBytes = this.log.pairs.index.heldBytes(0, parts.at(-1)?.last ?? 0);
    return Math.max(this.excess, fileBytes - pairBytes - this.retain.bytes);
  }

  /**
   * The index to trim to so that the store's open file gets closed: the last index of its first file. 0 if
   * the open file has no logs.
   *
   * A store can be full while its closed files hold only pairs. The open file with the other logs then never
   * grows enough to be closed, and so could never be trimmed. A trim of the first file appends copies of its
   * pairs, which close the open file.
   */
  private dueToCloseFile(parts: readonly LogPart[]): number {
    const { localLog } = this.log;
    const hasLogs = localLog.committedLogNumber > localLog.logNumberAt(parts.at(-1)?.last ?? 0);
    return hasLogs ? (parts[0]?.last ?? 0) : 0;
  }

  /**
   * Bytes to remove so that the store does not become full. Only a cluster with `retain.bytes` trims for
   * them.
   */
  private get excess(): number {
    return this.retain.bytes === undefined ? 0 : (this.store.excess ?? 0);
  }

  private isDueByDaysOrLogs({ last }: LogPart, isFull: boolean, oldTo: number, firstKept: number): boolean {
    const { localLog } = this.log;
    const isRemembered = !isFull && localLog.commitIndex - last < this.limits.REMEMBERED_PUSHES_MAX;
    if (isRemembered || (last > oldTo && !this.isEnoughAfter(last))) return false;
    return firstKept === Infinity || localLog.logNumberAt(last) < firstKept;
  }

  private isEnoughAfter(index: number): boolean {
    const { logs } = this.retain;
    const { localLog } = this.log;
    return logs !== undefined && localLog.committedLogNumber - localLog.logNumberAt(index) >= logs;
  }

  /**
   * The time before which logs are too old, ms since 1970. null without `retain.days`, and while the
   * cluster's time is not trusted.
   */
  private oldBefore(): number | null {
    const { days } = this.retain;
    if (days === undefined) return null;
    const time = this.jumps.trustedTime();
    return time === null ? null : time - days * DAY_MS;
  }
}

/** The bytes that a trim's own entry adds to the log. */
export const TRIM_ENTRY_BYTES = LENGTH_BYTES + ENTRY_BYTES_MIN + TRIM_BYTES;

/**
 * Whether a trim frees enough bytes to justify copying its pairs. The trim's own entry is subtracted from the
 * freed bytes. Otherwise the entry of one trim could make the next one worthwhile.
 */
function isWorthCopies(freedBytes: number, copiedBytes: number): boolean {
  return copiedBytes <= COPIED_PER_FREED_MAX * Math.max(0, freedBytes - TRIM_ENTRY_BYTES);
}

/**
 * The most by which the clocks of two leaders differ when they date entries. Each may be CLOCK_APART_MS from
 * the median.
 */
const LEADERS_APART_MS = 2 * CLOCK_APART_MS;

/**
 * Estimates the age of the Raft log's parts, which are the store's closed files. Only the first and the last
 * entry of each part are read.
 *
 * An entry has the date of its leader's clock, which may have been wrong. But entries are in the order in
 * which they were made. So a date is trusted only if it is not in the future, and at most LEADERS_APART_MS
 * before the latest trusted date. A date within that margin is raised to the latest trusted date. If the last
 * entry of a part has no trusted date, the part is as old as the next part that has one.
 */
export class LogAge {
  /** Whether the last {@link madeBefore} has ended at its limit of reads. Only this class sets these two. */
  wasCutShort = false;
  /** The last index of the first part that it has found too young; Infinity if none was. */
  firstYoung = Infinity;
  /** Dates of the first and last entries of parts, by their indexes. */
  private readonly dates = new Map<number, number>();

  constructor(
    private readonly log: Pick<ReadableLog, 'floor' | 'entryAt'>,
    private readonly store: Pick<LogStore, 'receipts'>,
    private readonly clock: Clock,
  ) {}

  /**
   * The last index of the leading parts whose entries were all made before `time`; 0 if there is no such
   * part. `parts` has the oldest first.
   */
  madeBefore(time: number, parts: readonly Pick<LogPart, 'last'>[]): number {
    const now = this.clock.now();
    const { index: floorIndex } = this.log.floor;
    for (const index of this.dates.keys()) if (index <= floorIndex) this.dates.delete(index);
    let counting = this.floorDate;
    if (counting > now) counting = 0;
    let madeBefore = 0;
    let reads = 0;
    let first = floorIndex + 1;
    this.firstYoung = Infinity;
    for (const { last } of parts) {
      // Limit the reads of one poll. The dates are cached, so the next poll continues here.
      if (!this.dates.has(last) && ++reads > RETAIN_PARTS_A_POLL) break;
      const begun = this.dateOf(first);
      if (begun <= now) counting = Math.max(counting, begun);
      first = last + 1;
      const date = this.dateOf(last);
      if (date > now || date < counting - LEADERS_APART_MS) continue;
      counting = Math.max(counting, date);
      if (counting >= time) {
        this.firstYoung = last;
        break;
      }
      madeBefore = last;
    }
    this.wasCutShort = reads > RETAIN_PARTS_A_POLL;
    return madeBefore;
  }

  /** Forgets the dates that were read for other parts than these. */
  keepOnly(parts: readonly Pick<LogPart, 'last'>[]): void {
    const ends = new Set(parts.map(({ last }) => last));
    for (const index of this.dates.keys())
      if (!ends.has(index) && !ends.has(index - 1)) this.dates.delete(index);
  }

  private dateOf(index: number): number {
    const date = this.dates.get(index) ?? this.log.entryAt(index)?.createdAt ?? Infinity;
    this.dates.set(index, date);
    return date;
  }

  /** When the last trimmed entry was made. 0 if that is not known. */
  private get floorDate(): number {
    const { index } = this.log.floor;
    const { receipts } = this.store;
    if (index === 0 || receipts === undefined || receipts.first > index) return 0;
    return receipts.read(index, 1).at(index)?.createdAt ?? 0;
  }
}
