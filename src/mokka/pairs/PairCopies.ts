import { copiedBytes, type StoredPair } from '../../entry/copy';
import { entryPairs } from '../../entry/Entry';
import { invariant } from '../../errors';
import {
  COPIES_A_QUIET_STEP,
  COPIES_A_STEP_MAX,
  COPY_PACE,
  COPY_PAIRS_MAX,
  COPY_PAUSE_MS,
  COPY_QUIET_MS,
  COPY_READ_FACTOR,
} from '../../limits/pairs';
import type { LogStore } from '../../storage/LogStore';
import type { LocalLog } from '../log/LocalLog';
import type { CommittedPairs } from './CommittedPairs';
import type { LeaderPairs } from './LeaderPairs';

export interface PairCopiesParts {
  readonly log: LocalLog;
  readonly store: Pick<LogStore, 'trimmable' | 'isExhausted'>;
  readonly committed: CommittedPairs;
  readonly pairs: LeaderPairs;
  /** Makes the leader's next entry, and returns its index. */
  readonly stageCopy: (pairs: readonly StoredPair[]) => number;
  /** See {@link LocalLog.stageTrim}. */
  readonly stageTrim: (floorIndex: number) => void;
}

/**
 * On a leader, for one term: trims a log that has pairs. It copies the pairs of one file to the log's end, trims that file, and goes
 * on with the next. So a trim needs free space for one file at most.
 */
export class PairCopies {
  private wantedFloor = 0;
  /** The floor of the next trim, on the way to `wantedFloor`. */
  private nextFloor = 0;
  private lastCopy = 0;
  /** Bytes of users' logs since the last copies. */
  private pushedBytes = 0;
  private pushedAt = -Infinity;
  private copiedAt = -Infinity;

  constructor(private readonly parts: PairCopiesParts) {}

  /** Whether a trim is under way. */
  get isTrimming(): boolean {
    return this.wantedFloor > this.parts.log.floor.index;
  }

  /** The log is to be trimmed up to a committed index. */
  trimTo(floorIndex: number): void {
    // Earlier logs show that users are active, but do not set the pace.
    if (!this.isTrimming) this.pushedBytes = Math.sign(this.pushedBytes);
    this.wantedFloor = Math.max(this.wantedFloor, floorIndex);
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
    const { log, store, committed, pairs, stageTrim } = this.parts;
    if (!this.isTrimming || !pairs.isKnown) return;
    if (committed.indexedTo < Math.max(this.wantedFloor, this.lastCopy)) return;
    const { firstHolder } = committed.index;
    const canCopy = store.isExhausted !== true;
    if (this.nextFloor <= log.floor.index || !canCopy) this.nextFloor = this.floorFor(firstHolder);
    if (firstHolder > this.nextFloor) stageTrim(this.nextFloor);
    else if (canCopy) this.copyIfDue(now);
  }

  /** Files without pairs go first, because that frees space for the copies. */
  private floorFor(firstHolder: number): number {
    const { log, store } = this.parts;
    if (firstHolder > this.wantedFloor) return this.wantedFloor;
    const files = store.trimmable().filter(({ last }) => last > log.floor.index);
    const file = files.findLast(({ last }) => last < firstHolder) ?? files[0];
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

  /** Chooses and appends at most this many copies. No put or delete can come in between. */
  private copy(countMax: number): void {
    const { log, stageCopy } = this.parts;
    const { COPY_BYTES_MAX } = log.limits;
    const chosen: StoredPair[] = [];
    let [count, bytes] = [0, 0];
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

  /** The pairs that the next trim would remove, from the first holders. */
  private *presentPairs(readBytesMax: number): Generator<StoredPair> {
    const { log, committed, pairs } = this.parts;
    let readBytes = 0;
    for (const [holder] of committed.index.holders) {
      if (holder > this.nextFloor || readBytes >= readBytesMax) return;
      const entry = log.entryAt(holder);
      invariant(entry !== null, () => `the holder ${holder} is trimmed`);
      readBytes += entry.bytes.length;
      for (const pair of entryPairs(entry)) if (pairs.holderOf(pair.key) === holder) yield pair;
    }
  }
}
