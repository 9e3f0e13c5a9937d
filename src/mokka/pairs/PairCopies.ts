import { copiedBytes, type StoredPair } from '../../entry/copy';
import { entryPairs } from '../../entry/Entry';
import { invariant } from '../../shared/errors';
import { COPY_SPACE_WAIT_MS } from '../../limits/pairs';
import type { LogStore, Space } from '../../storage/LogStore';
import type { LocalLog } from '../log/LocalLog';
import type { CommittedPairs } from './CommittedPairs';
import type { LeaderPairs } from './LeaderPairs';

/** Pairs in one copy entry. A read of one pair reads and hashes its whole copy. */
const COPY_PAIRS_MAX = 64;

/** Copy entries that a leader makes at a time while nobody pushes. */
export const COPIES_A_QUIET_STEP = 8;

/**
 * The most copy entries that a leader makes at a time. Each takes about half a ms, in which the leader sends
 * no heartbeat.
 */
const COPIES_A_STEP_MAX = 32;

/**
 * After this time without a push, ms, a leader copies at full speed. Until then it copies in small batches,
 * which delay a push little.
 */
const COPY_QUIET_MS = 250;

/**
 * For this many ms after a trim has failed for lack of space for its copies, further trim requests fail at
 * once. Nodes repeat their requests far more often.
 */
export const COPY_FAILURE_KEPT_MS = 2000;

/**
 * For a copy, a leader reads at most this many times COPY_BYTES_MAX. Most pairs of an older copy may have
 * been replaced or deleted since.
 */
const COPY_READ_FACTOR = 4;

/**
 * A leader appends this many entries of copied pairs for each COPY_BYTES_MAX that users append meanwhile, so
 * that a trim keeps up with the users.
 */
const COPY_PACE = 3;

/** While users push too little for COPY_PACE to trigger a copy, a leader makes one copy in this time, ms. */
const COPY_PAUSE_MS = 8;

export interface PairCopiesParts {
  readonly log: LocalLog;
  readonly store: Pick<LogStore, 'trimmable'>;
  readonly committed: CommittedPairs;
  readonly pairs: LeaderPairs;
  /** Applies `valueOf` to the space of each disk, and returns the lowest result in the best quorum. */
  readonly leastSpace: (valueOf: (space: Space) => number) => number;
  /** Stages a copy of these pairs as the leader's next entry, and returns its index. */
  readonly stageCopy: (pairs: readonly StoredPair[]) => number;
  /** Stages a trim as the leader's next entry, if {@link LocalLog.stageTrim} allows one. */
  readonly stageTrim: (floorIndex: number) => void;
}

/**
 * On a leader, for one term: trims a Raft log that contains pairs. It copies the pairs of one file to the
 * log's end, trims that file, and goes on with the next. So a trim needs free space for one file at most.
 *
 * It begins no copies that the disks of a quorum cannot finish. They would free nothing, and an entry that no
 * quorum can store holds up all later ones. If space is still short after COPY_SPACE_WAIT_MS, the rest of the
 * trim is cancelled.
 */
export class PairCopies {
  /** The number of the last log that the trims of this term remove; 0 after a cancelled one. */
  wantedLogNumber = 0;
  private wantedFloor = 0;
  /** The floor of the next trim, on the way to `wantedFloor`. */
  private nextFloor = 0;
  private lastCopy = 0;
  /** Bytes of users' logs since the last copies. */
  private pushedBytes = 0;
  private pushedAt = -Infinity;
  private copiedAt = -Infinity;
  /** Since when the trim waits for space; null while it does not. */
  private shortSince: number | null = null;
  /** When a trim was cancelled; null if that is too long ago to matter. */
  private failedAt: number | null = null;

  constructor(private readonly parts: PairCopiesParts) {}

  get isTrimming(): boolean {
    return this.wantedFloor > this.parts.log.floor.index;
  }

  /** The log is to be trimmed up to a committed index. */
  trimTo(floorIndex: number): void {
    // Logs that were appended before the trim began show that users are active, but must not set the rate of
    // copying.
    if (!this.isTrimming) this.pushedBytes = Math.sign(this.pushedBytes);
    if (floorIndex <= this.wantedFloor) return;
    this.wantedFloor = floorIndex;
    this.wantedLogNumber = this.parts.log.logNumberAt(floorIndex);
  }

  /**
   * If a trim has just been cancelled, and one up to this index would fail too: the bytes of copies that do
   * not fit. Else 0. So a node that repeats its request to trim gets the failure, and does not begin the trim
   * again.
   */
  failureOf(floorIndex: number): number {
    return this.failedAt === null ? 0 : this.missingBytes(floorIndex, 'later');
  }

  /** The leader has appended a user's log with this many bytes. */
  pushed(bytes: number): void {
    this.pushedBytes += bytes;
  }

  /** Whether nobody has pushed for a while, so that copies delay nobody. */
  isQuiet(now: number): boolean {
    return this.pushedBytes === 0 && now - this.pushedAt >= COPY_QUIET_MS;
  }

  /** Appends some copies, or a trim. It does nothing until the last copies are committed and indexed. */
  step(now: number): void {
    const { log, committed, pairs, stageTrim } = this.parts;
    if (now - (this.failedAt ?? now) > COPY_FAILURE_KEPT_MS) this.failedAt = null;
    if (!this.isTrimming || !pairs.isKnown) return;
    if (committed.indexedTo < Math.max(this.wantedFloor, this.lastCopy)) return;
    const { firstEntryIndex } = committed.index;
    if (this.nextFloor <= log.floor.index) this.nextFloor = this.floorFor(firstEntryIndex);
    const shortSince = this.shortSince ?? now;
    this.shortSince = null;
    const arePairsCopied = firstEntryIndex > this.nextFloor;
    if (arePairsCopied) stageTrim(this.nextFloor);
    else if (this.copiesFit('now')) this.copyIfDue(now);
    else this.seekSpace(now, shortSince);
  }

  /** The next copies do not fit. This frees space, waits for it, or cancels the trim. */
  private seekSpace(now: number, shortSince: number): void {
    const { log, committed, stageTrim } = this.parts;
    const beforeFirstPair = committed.index.firstEntryIndex - 1;
    if (beforeFirstPair > log.floor.index) {
      // A follower's files may end elsewhere than this node's, so this trim may free a file on the follower.
      stageTrim(beforeFirstPair);
      return;
    }
    const isSpaceBeingFreed = this.copiesFit('later');
    if (isSpaceBeingFreed) return;
    if (now - shortSince < COPY_SPACE_WAIT_MS) this.shortSince = shortSince;
    else this.cancelTrim(now);
  }

  private cancelTrim(now: number): void {
    this.wantedFloor = 0;
    this.wantedLogNumber = 0;
    this.nextFloor = 0;
    this.failedAt = now;
  }

  private copiesFit(when: 'now' | 'later'): boolean {
    return this.missingBytes(this.wantedFloor, when) === 0;
  }

  /**
   * How many bytes the disks of a quorum lack for the next copies; 0 if these fit. Each disk needs space to
   * copy the pairs of its first file, or those up to `floorIndex` if they take less.
   *
   * @param when with `later`, a disk that is still freeing trimmed files counts as having enough space
   */
  private missingBytes(floorIndex: number, when: 'now' | 'later'): number {
    const { committed, leastSpace } = this.parts;
    const { index } = committed;
    if (index.firstEntryIndex > floorIndex) return 0;
    const first = index.entries.get(index.firstEntryIndex);
    const leftBy = (wanted: number): number =>
      leastSpace(({ freeBytes, keptBytes, isFreeing }) =>
        isFreeing && when === 'later' ? Infinity : freeBytes - Math.max(first, Math.min(keptBytes, wanted)),
      );
    // `heldBytes` walks over all entries, so skip it while the copies of whole files fit.
    return leftBy(Infinity) >= 0 ? 0 : Math.max(0, -leftBy(index.heldBytes(0, floorIndex)));
  }

  /**
   * Chooses the floor of the next trim. Files without pairs are trimmed first, because that frees space for
   * the copies.
   */
  private floorFor(firstEntryIndex: number): number {
    const { log, store } = this.parts;
    if (firstEntryIndex > this.wantedFloor) return this.wantedFloor;
    const files = store.trimmable().filter(({ last }) => last > log.floor.index);
    const file = files.findLast(({ last }) => last < firstEntryIndex) ?? files[0];
    return Math.min(this.wantedFloor, file?.last ?? Infinity);
  }

  private copyIfDue(now: number): void {
    const paced = Math.floor((COPY_PACE * this.pushedBytes) / this.parts.log.limits.COPY_BYTES_MAX);
    const least = this.isQuiet(now) ? COPIES_A_QUIET_STEP : Number(now - this.copiedAt >= COPY_PAUSE_MS);
    const count = Math.max(least, Math.min(paced, COPIES_A_STEP_MAX));
    if (count === 0) return;
    if (this.pushedBytes > 0) this.pushedAt = now;
    this.pushedBytes = 0;
    this.copiedAt = now;
    this.copy(count);
  }

  /** Chooses pairs, and appends them in at most `countMax` entries. No put or delete can come in between. */
  private copy(countMax: number): void {
    const { log, stageCopy } = this.parts;
    const { COPY_BYTES_MAX } = log.limits;
    const chosen: StoredPair[] = [];
    let count = 0;
    let bytes = 0;
    for (const pair of this.presentPairs(COPY_READ_FACTOR * countMax * COPY_BYTES_MAX)) {
      if (chosen.length === COPY_PAIRS_MAX || (bytes > 0 && bytes + copiedBytes(pair) > COPY_BYTES_MAX)) {
        this.lastCopy = stageCopy(chosen.splice(0));
        bytes = 0;
        if (++count === countMax) return;
      }
      chosen.push(pair);
      bytes += copiedBytes(pair);
    }
    if (bytes > 0) this.lastCopy = stageCopy(chosen);
  }

  /**
   * The pairs that the next trim would remove, oldest entry first, as far as their copies fit on the disks.
   */
  private *presentPairs(readBytesMax: number): Generator<StoredPair> {
    const { log, committed, pairs, leastSpace } = this.parts;
    let readBytes = 0;
    let spaceLeft = leastSpace(({ freeBytes }) => freeBytes);
    for (const [entryIndex, heldBytes] of committed.index.entries) {
      spaceLeft -= heldBytes;
      if (entryIndex > this.nextFloor || readBytes >= readBytesMax || spaceLeft < 0) return;
      const entry = log.entryAt(entryIndex);
      invariant(entry !== null, () => `the entry ${entryIndex} is trimmed`);
      readBytes += entry.bytes.length;
      for (const pair of entryPairs(entry)) if (pairs.entryIndexOf(pair.key) === entryIndex) yield pair;
    }
  }
}
