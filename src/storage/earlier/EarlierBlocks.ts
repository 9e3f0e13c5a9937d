import { ENTRY_BYTES_MAX, type Entry } from '../../entry/Entry';
import { NUMBER_BYTES } from '../../entry/LogPoint';
import { MalformedEntryError } from '../../shared/errors';
import { decodeEntries, LENGTH_BYTES } from '../../entry/entryFrames';
import { damagedEarlier } from '../storeErrors';
import type { LmdbFile, LmdbRecord, LmdbTable } from './LmdbFile';

/** A block has at most 16 KiB of entries, or one entry that is longer. */
const BLOCK_BYTES_MAX = LENGTH_BYTES + ENTRY_BYTES_MAX;

const EMPTY: LmdbTable = { root: null, count: 0, bytes: 0 };

/**
 * The entries in LMDB, in blocks. The key of a block is the index of its first entry. A block is valid up to
 * the beginning of the next one: replaced entries may remain at its end.
 */
export class EarlierBlocks {
  private readonly table: LmdbTable;

  /** @throws StartError DATA_DAMAGED */
  constructor(private readonly lmdb: LmdbFile) {
    this.table = lmdb.table('blocks') ?? EMPTY;
  }

  get count(): number {
    return this.table.count;
  }

  /** The length of the pages that hold the blocks, bytes. */
  get bytes(): number {
    return this.table.bytes;
  }

  /** The index of the last entry, 0 when there is none. @throws StartError DATA_DAMAGED */
  lastIndex(): number {
    const last = this.lmdb.lastRecord(this.table);
    return last === null ? 0 : (this.entriesOf(last).at(-1)?.index ?? 0);
  }

  /**
   * The entries up to an index, with one block in memory at a time. The caller must check their hashes.
   *
   * @throws StartError DATA_DAMAGED
   */
  *entriesTo(index: number): Generator<Entry> {
    let block: LmdbRecord | null = null;
    for (const next of this.lmdb.records(this.table)) {
      if (block !== null) yield* this.part(block, Math.min(index, this.firstOf(next) - 1));
      block = next;
    }
    if (block !== null) yield* this.part(block, index);
  }

  private *part(block: LmdbRecord, to: number): Generator<Entry> {
    if (this.firstOf(block) > to) return;
    for (const entry of this.entriesOf(block)) {
      if (entry.index > to) return;
      yield entry;
    }
  }

  private firstOf({ key }: LmdbRecord): number {
    if (key.length === NUMBER_BYTES) return key.readUIntBE(0, NUMBER_BYTES);
    throw damagedEarlier(this.lmdb.path, `is damaged: a block of entries has a key of ${key.length} bytes`);
  }

  private entriesOf(block: LmdbRecord): Entry[] {
    try {
      return decodeEntries(block.read(BLOCK_BYTES_MAX));
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      const reason = `is damaged in the entries from position ${this.firstOf(block)} on: ${error.message}`;
      throw damagedEarlier(this.lmdb.path, reason, error);
    }
  }
}
