import { invariant, MalformedEntryError } from '../../shared/errors';
import {
  EntryKind,
  entryHashHex,
  isPairEntry,
  parseEntry,
  isRunOrTtl,
  type Entry,
  isOfErasure,
  isPlainLog,
} from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { encodeEntries, LENGTH_BYTES, readEntryLength, entryBounds } from '../../entry/entryFrames';
import { countLeading } from '../countLeading';
import { indexName } from '../indexName';
import type { KeyList } from '../keys/KeyList';
import { keyPagesBytes, type KeyPagesInfo } from '../keys/KeyPages';
import type { RecentKeys } from '../keys/RecentKeys';
import {
  PAIRS_RELEASE,
  refuseStamped,
  STAMP_BYTES,
  TRANSACTIONS_RELEASE,
  ERASURE_RELEASE,
} from '../laterVersion';
import { knownFault } from '../storeRules';
import { damagedSegment } from '../storeErrors';
import type { ReadableFile, StoreFile } from '../StoreDisk';
import { KeyPagesWriter } from '../keys/KeyPagesWriter';
import { decodeFooter, encodeFooter, footerBytes, TRAILER_BYTES, type SegmentFooter } from './SegmentFooter';
import { NameList } from '../NameList';

/** The location of one or more blocks of entries in a segment. A whole block is read for one entry. */
export interface BlockLocation {
  readonly first: number;
  /** The index after the last entry. */
  readonly next: number;
  readonly start: number;
  readonly end: number;
}

/** The footer of a closed segment, or the same data of an open one up to now. */
type Content = { -readonly [Field in keyof SegmentFooter]: SegmentFooter[Field] };

/**
 * A file of committed entries, encoded as by {@link encodeEntries}. Its name is the first entry's index. Data
 * are only written at its end. When it is closed, it gets an index by key and a footer. From then on it
 * changes only if an erasure replaces the whole file.
 */
export class Segment {
  /** The offset of the last block. The initial value makes the first entry begin a block. */
  private blockStart = -Infinity;
  /** The names of all entries, if this process has written or read them, until they have a file. */
  names: NameList | null = null;
  /** How often this process has replaced the file. Only this class sets it. */
  rewrites = 0;

  private constructor(
    readonly name: string,
    private readonly content: Content,
    private readonly blockBytes: number,
  ) {}

  /** An empty segment that will begin with this index. */
  static begin(first: number, blockBytes: number): Segment {
    const nothing = { logNumber: 0, hash: '', bytes: 0, blockFirsts: [], blockStarts: [], empties: [] };
    const content = { first, last: first - 1, ...nothing, keySeed: '', keyCount: 0, keyFirsts: [] };
    const segment = new Segment(segmentName(first), content, blockBytes);
    segment.names = new NameList(first);
    return segment;
  }

  /**
   * Reads a closed segment's footer.
   *
   * @param damagedAs makes the error that is thrown
   * @throws StartError DATA_DAMAGED, DATA_FOREIGN
   */
  static readClosed(
    name: string,
    file: ReadableFile,
    blockBytes: number,
    damagedAs = damagedSegment,
  ): Segment {
    const { size } = file;
    refuseStamped(file, size - STAMP_BYTES);
    const trailer = Buffer.alloc(TRAILER_BYTES);
    if (size >= TRAILER_BYTES) file.read(trailer, size - TRAILER_BYTES);
    const jsonBytes = footerBytes(trailer);
    const jsonAt = size - TRAILER_BYTES - (jsonBytes ?? size);
    if (jsonBytes === null || jsonAt < 0)
      throw damagedAs(
        file.path,
        `is damaged at byte ${Math.max(0, size - TRAILER_BYTES)}: its footer is truncated or altered`,
      );
    const json = Buffer.alloc(jsonBytes);
    file.read(json, jsonAt);
    const footer = decodeFooter(file.path, json, trailer);
    if (footer === null) throw damagedAs(file.path, `is damaged at byte ${jsonAt}: its footer is altered`);
    const bytes = footer.bytes + keyPagesBytes(footer.keyCount);
    if (bytes !== jsonAt || segmentName(footer.first) !== name)
      throw damagedAs(
        file.path,
        `is damaged: its footer is of ${segmentName(footer.first)} with ${bytes} bytes`,
      );
    return new Segment(name, footer, blockBytes);
  }

  /**
   * Reads an open segment, up to the bytes that are known to be on disk. It checks the entries, and adds
   * their keys to `keys`.
   *
   * @param previous the point before the first entry; null when that is trimmed and unknown
   * @throws StartError DATA_DAMAGED
   */
  static readOpen(
    { first, bytes }: Pick<StoredExtent, 'first' | 'bytes'>,
    previous: LogPoint | null,
    file: StoreFile,
    keys: RecentKeys,
    blockBytes: number,
  ): Segment {
    const segment = Segment.begin(first, blockBytes);
    if (file.size < bytes)
      throw damagedSegment(file.path, `is truncated: it has ${file.size} of ${bytes} bytes`);
    const content = Buffer.alloc(bytes);
    file.read(content, 0);
    let last = previous;
    try {
      while (segment.bytes < bytes) {
        const start = segment.bytes + LENGTH_BYTES;
        const end = start + readEntryLength(content, segment.bytes);
        if (end > bytes) throw new MalformedEntryError('an entry is cut short');
        const entry = parseEntry(content.subarray(start, end));
        const fault = knownFault(entry, segment.last + 1, last);
        if (fault !== null)
          throw damagedSegment(file.path, `is damaged at position ${segment.last + 1}: ${fault}`);
        segment.count(entry);
        keys.add(entry);
        last = entry;
      }
      if (last !== null && bytes > 0) segment.describe(last);
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      throw damagedSegment(file.path, `is damaged at byte ${segment.bytes}: ${error.message}`, error);
    }
    return segment;
  }

  get first(): number {
    return this.content.first;
  }

  /** The index of the last entry. In an empty segment this is one less than the first index. */
  get last(): number {
    return this.content.last;
  }

  get logNumber(): number {
    return this.content.logNumber;
  }

  /** The hash of the last entry, in hex. */
  get hash(): string {
    return this.content.hash;
  }

  get bytes(): number {
    return this.content.bytes;
  }

  get empties(): readonly number[] {
    return this.content.empties;
  }

  get orders(): readonly number[] {
    return this.content.orders ?? [];
  }

  /** The footer of a closed segment. */
  get footer(): SegmentFooter {
    return this.content;
  }

  /** The file was replaced by one with this footer. */
  replaced(footer: SegmentFooter): void {
    Object.assign(this.content, footer);
    this.rewrites++;
  }

  append(entries: readonly Entry[], file: StoreFile): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    invariant(entries[0]?.index === this.last + 1, () => `${String(entries[0]?.index)} after ${this.last}`);
    const bytes = encodeEntries(entries);
    file.write(bytes, this.bytes, bytes.length);
    for (const entry of entries) this.count(entry);
    this.describe(last);
  }

  /** Writes the index by key and the footer. No entry can be appended afterwards. */
  close(file: StoreFile, keyPages: Buffer, info: KeyPagesInfo): void {
    Object.assign(this.content, info);
    const bytes = Buffer.concat([keyPages, encodeFooter(this.content)]);
    file.write(bytes, this.bytes, bytes.length);
  }

  /** The block with an entry of this segment, and the further blocks that begin within `maxBytes`. */
  blocksFrom(index: number, maxBytes: number): BlockLocation {
    const { blockFirsts, blockStarts, bytes, last } = this.content;
    const at = countLeading(blockFirsts, (first) => first <= index) - 1;
    const first = blockFirsts[at];
    const start = blockStarts[at];
    invariant(first !== undefined && start !== undefined, () => `${this.name} has no block for ${index}`);
    const after = countLeading(blockStarts, (each) => each <= start + maxBytes);
    return { first, next: blockFirsts[after] ?? last + 1, start, end: blockStarts[after] ?? bytes };
  }

  private count(entry: Entry): void {
    const { content } = this;
    const end = content.bytes + LENGTH_BYTES + entry.bytes.length;
    content.last++;
    this.names?.add(content.last, entry.bytes);
    if (end - this.blockStart > this.blockBytes) {
      this.blockStart = content.bytes;
      content.blockFirsts.push(content.last);
      content.blockStarts.push(content.bytes);
    }
    if (!isPlainLog(entry)) this.countSpecial(entry);
    content.bytes = end;
  }

  private countSpecial(entry: Entry): void {
    const { content } = this;
    if (entry.kind !== EntryKind.Log) content.empties.push(content.last);
    if (entry.kind === EntryKind.Order) (content.orders ??= []).push(content.last);
    if (isOfErasure(entry) || content.needs === ERASURE_RELEASE) content.needs = ERASURE_RELEASE;
    else if (isRunOrTtl(entry)) content.needs = TRANSACTIONS_RELEASE;
    else if (isPairEntry(entry)) content.needs ??= PAIRS_RELEASE;
  }

  private describe(last: LogPoint): void {
    this.content.logNumber = last.logNumber;
    this.content.hash = entryHashHex(last);
  }
}

/** The name of the segment that begins with this index. It is in the folder of segments. */
export function segmentName(first: number): string {
  return `${indexName(first)}.seg`;
}

/**
 * Closes a full segment. Its index by key is made incrementally, and written with the footer at the end.
 * Until then its keys are found in memory, in {@link RecentKeys}.
 */
export class SegmentClosing {
  private readonly pages: KeyPagesWriter;

  constructor(
    readonly segment: Segment,
    private readonly keys: RecentKeys,
  ) {
    invariant(keys.first === segment.first, () => `keys from ${keys.first} in ${segment.name}`);
    this.pages = new KeyPagesWriter(keys.hashesTo(segment.last), keys.hash.seed);
  }

  /**
   * Builds this fraction (0 to 1) of the index by key. Returns whether the index is complete, so that
   * {@link end} only has to write it.
   */
  step(part: number): boolean {
    return this.pages.step(part);
  }

  /** Does the rest of the work, and closes the segment. Returns the keys of its entries. */
  end(file: StoreFile): KeyList {
    const { bytes, info } = this.pages.end();
    this.segment.close(file, bytes, info);
    return this.keys.trimTo(this.segment.last);
  }
}

/** Consecutive entries of a segment that were read together. The next block reuses the memory. */
export class EntryBlock {
  /** The index of the first entry; 0 when nothing is loaded. */
  firstIndex = 0;
  /** The buffer for blocks, which grows to the size of the largest one. */
  private memory = Buffer.alloc(0);
  /** The current block. Only this class sets the fields. */
  bytes = Buffer.alloc(0);
  /** The offset of each entry's length prefix in the block, and the end of the last entry. */
  bounds: number[] = [];

  /** The index of the last entry; negative when nothing is loaded. */
  get lastIndex(): number {
    return this.firstIndex + this.bounds.length - 2;
  }

  /**
   * Reads a block of `length` bytes whose first entry has the index `first`.
   *
   * @throws MalformedEntryError; then nothing is loaded.
   */
  load(first: number, length: number, read: (into: Buffer) => number): void {
    this.clear();
    if (this.memory.length < length) this.memory = Buffer.allocUnsafeSlow(length);
    this.bytes = this.memory.subarray(0, length);
    if (read(this.bytes) < length) throw new MalformedEntryError('the file ends too early');
    this.bounds = entryBounds(this.bytes);
    this.firstIndex = first;
  }

  clear(): void {
    this.firstIndex = 0;
    this.bounds = [];
  }

  addNamesTo(names: NameList): void {
    const { firstIndex, bytes, bounds } = this;
    for (let at = 1; at < bounds.length; at++)
      names.add(firstIndex + at - 1, bytes, (bounds[at - 1] ?? 0) + LENGTH_BYTES, bounds[at]);
  }

  /** A copy of an entry's bytes; undefined when the entry is after the block. */
  bytesAt(index: number): Buffer | undefined {
    const start = this.bounds[index - this.firstIndex];
    const end = this.bounds[index - this.firstIndex + 1];
    if (start === undefined || end === undefined) return undefined;
    return Buffer.from(this.bytes.subarray(start + LENGTH_BYTES, end));
  }
}

/** The part of a store's segments that is known to be on disk. Data after it may be lost in a crash. */
export interface StoredExtent {
  /** The index of the last synced entry; 0 when there is none. */
  readonly index: number;
  /** The first index of the last synced segment. All segments before that one are closed. */
  readonly first: number;
  /** The synced bytes of entries in the segment that begins at {@link first}. */
  readonly bytes: number;
}

export const NOTHING_STORED: StoredExtent = { index: 0, first: 1, bytes: 0 };
