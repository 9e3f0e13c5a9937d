import { followsHash, parseEntry } from '../../entry/Entry';
import { encodeEntries, LENGTH_BYTES } from '../../entry/entryFrames';
import { HASH_BYTES, type LogPoint } from '../../entry/LogPoint';
import type { OrderSet } from '../../entry/OrderSet';
import { KiB, MiB } from '../../limits/bytes';
import { errorOf } from '../../system/systemErrors';
import { ERASURE_RELEASE } from '../laterVersion';
import type { StoreRoom } from '../room/StoreRoom';
import type { BlockLocation, EntryBlock, Segment } from '../segments/Segment';
import { encodeFooter } from '../segments/SegmentFooter';
import { SEGMENTS_FOLDER, type Segments } from '../segments/Segments';
import type { StoreDisk, StoreFile } from '../StoreDisk';
import { damagedSegment } from '../storeErrors';
import { ERASURE_STEP_BYTES, type NextCandidate } from './ValueSearch';
import { keyPagesBytes } from '../keys/KeyPages';

/** The new file of a segment, until it is complete. A start removes it. */
export const REWRITE_NAME = `${SEGMENTS_FOLDER}/rewrite`;

/** A rewrite syncs its file after this many bytes. The journal's syncs would wait behind one large sync. */
const SYNC_BYTES = MiB;

/** Bytes of entries without such values that one step copies: about a ms of work. */
const COPY_STEP_BYTES = 512 * KiB;

/** Work that yields after each short step. It yields `wait` if the next one needs something else first. */
export type WaitingSteps<Result = void> = Generator<'wait' | void, Result, void>;

type Hashed = Pick<LogPoint, 'bytes'>;

export interface RewriteParts {
  readonly disk: StoreDisk;
  readonly segments: Segments;
  readonly room: Pick<StoreRoom, 'freed'>;
  /** @throws Error unless the disk can spare this many more bytes */
  readonly checkRoom: (bytes: number) => void;
}

/**
 * Writes a closed segment again without some values, and renames the new file into its place. A crash leaves
 * the old file or the new one. Positions, keys and hashes stay, so every index of the segment stays valid.
 */
export class SegmentRewrite {
  private written = 0;
  private memory = Buffer.alloc(0);
  private readonly blockStarts: number[] = [];
  private readonly sync = { to: 0, isRunning: false, error: null as Error | null };

  /** @param previous the entry before the segment; null if it is trimmed and unknown */
  constructor(
    private readonly parts: RewriteParts,
    private readonly segment: Segment,
    private readonly orders: OrderSet,
    private previous: Hashed | null,
  ) {}

  /**
   * The segment must not be trimmed between the steps. If they throw or are ended early, nothing has changed.
   *
   * @throws StartError DATA_DAMAGED, MalformedEntryError, and the system's errors
   */
  *steps(nextCandidate: NextCandidate): WaitingSteps {
    const { segment } = this;
    const { disk, segments, room } = this.parts;
    const file = disk.create(REWRITE_NAME);
    try {
      for (let next = segment.first; next <= segment.last; yield) {
        const many = segment.blocksFrom(next, COPY_STEP_BYTES);
        const blocks =
          nextCandidate(next) < many.next ? segments.readBlocks(segment, next, ERASURE_STEP_BYTES) : null;
        next = blocks === null ? many.next : blocks.lastIndex + 1;
        this.write(file, blocks === null ? this.unchanged(many) : this.erased(blocks));
        if (this.written - this.sync.to >= SYNC_BYTES) this.beginSync(file);
      }
      const { blockStarts, written: bytes } = this;
      const footer = { ...segment.footer, bytes, blockStarts, needs: ERASURE_RELEASE } as const;
      const keyPages = Buffer.alloc(keyPagesBytes(footer.keyCount));
      segments.readBytes(segment, segment.bytes, keyPages);
      this.write(file, Buffer.concat([keyPages, encodeFooter(footer)]));
      for (; this.sync.to < this.written || this.sync.isRunning; yield 'wait') this.beginSync(file);
      if (this.sync.error !== null) throw this.sync.error;
      file.close();
      segments.replace(segment, REWRITE_NAME, footer);
    } finally {
      errorOf(() => file.close());
      errorOf(() => disk.remove(REWRITE_NAME));
      room.freed(this.written);
    }
  }

  /** The bytes of some blocks that have no value to erase. */
  private unchanged({ next, start, end }: BlockLocation): Buffer {
    const { blockStarts, segment } = this;
    const old = segment.footer;
    while ((old.blockFirsts[blockStarts.length] ?? next) < next)
      blockStarts.push((old.blockStarts[blockStarts.length] ?? 0) - start + this.written);
    if (this.memory.length < end - start) this.memory = Buffer.allocUnsafeSlow(2 * (end - start));
    const bytes = this.memory.subarray(0, end - start);
    this.parts.segments.readBytes(segment, start, bytes);
    this.previous = lastOf(bytes);
    return bytes;
  }

  /** The new bytes of some blocks. Other entries are copied unchecked, so any damage stays visible. */
  private erased({ bytes, bounds, firstIndex }: EntryBlock): Buffer {
    const { blockStarts } = this;
    const { blockFirsts } = this.segment.footer;
    const pieces: Buffer[] = [];
    let copiedTo = 0;
    let growth = 0;
    for (let at = 0; at + 1 < bounds.length; at++) {
      const start = bounds[at] ?? 0;
      const end = bounds[at + 1] ?? 0;
      if (firstIndex + at === blockFirsts[blockStarts.length])
        blockStarts.push(this.written + start + growth);
      if (!this.orders.covers(bytes, start + LENGTH_BYTES, end)) continue;
      const previous = at === 0 ? this.previous : { bytes: bytes.subarray(start - HASH_BYTES, start) };
      const frame = this.erasedFrame(bytes.subarray(start + LENGTH_BYTES, end), firstIndex + at, previous);
      if (copiedTo < start) pieces.push(bytes.subarray(copiedTo, start));
      pieces.push(frame);
      copiedTo = end;
      growth += frame.length - (end - start);
    }
    this.previous = lastOf(bytes);
    return copiedTo === 0 ? bytes : Buffer.concat([...pieces, bytes.subarray(copiedTo)]);
  }

  private erasedFrame(bytes: Buffer, index: number, previous: Hashed | null): Buffer {
    const entry = parseEntry(bytes);
    if (previous !== null && !followsHash(entry, previous))
      throw damagedSegment(
        this.parts.segments.pathOf(index),
        `is damaged at position ${index}: the hash is wrong`,
      );
    return encodeEntries([this.orders.erase(entry, previous)]);
  }

  private write(file: StoreFile, bytes: Buffer): void {
    this.parts.checkRoom(bytes.length);
    file.write(bytes, this.written, bytes.length);
    this.written += bytes.length;
    this.parts.room.freed(-bytes.length);
  }

  private beginSync(file: StoreFile): void {
    const { sync } = this;
    if (sync.isRunning) return;
    sync.isRunning = true;
    sync.to = this.written;
    file.syncLater((error) => {
      sync.isRunning = false;
      sync.error ??= error;
    });
  }
}

/** The hash of the last entry in some blocks, whose memory will be reused. */
function lastOf(blocks: Buffer): Hashed {
  return { bytes: Buffer.from(blocks.subarray(-HASH_BYTES)) };
}
