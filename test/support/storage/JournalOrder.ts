import { decodeEntries } from '../../../src/entry/entryFrames';
import { MalformedEntryError } from '../../../src/shared/errors';
import { JOURNAL_NAME } from '../../../src/storage/journal/Journal';
import { GENERATION_BYTES } from '../../../src/storage/journal/JournalRecord';

/** A record's kind and commitIndex, as JournalRecord describes the format. */
const KINDS = ['opening', 'append', 'hardState', 'floor', 'begin', 'seal', 'closing'];
const KIND_AT = 20;
const COMMIT_INDEX_AT = 25;
const COMMIT_INDEX_BYTES = 6;

/** These need no sync of their own before the next record. */
const UNSYNCED_KINDS = ['opening', 'seal', 'closing'];

/**
 * Checks the order of one process's writes, on which recovery depends:
 * - No record, seal or closing is written until the previous record is synced.
 * - No entry reaches a segment before a synced record says that it is committed.
 * - An opening has the commitIndex that is on disk, since a crash may keep it and lose the record after it.
 *
 * A crash shows a wrong order only if it comes at that moment, and keeps the wrong sectors.
 */
export class JournalOrder {
  private unsynced: { readonly name: string; readonly commitIndex: number } | null = null;
  /** Unknown until the process has synced a record. */
  private syncedCommitIndex = Infinity;

  constructor(private readonly violated: (message: string) => void) {}

  written(name: string, bytes: Buffer): void {
    if (JOURNAL_NAME.test(name)) this.journalWritten(name, bytes);
    else if (name.endsWith('.seg')) this.segmentWritten(bytes);
  }

  /** A sync of a file has succeeded, and the process knows it. */
  synced(name: string): void {
    if (this.unsynced?.name !== name) return;
    this.syncedCommitIndex = this.unsynced.commitIndex;
    this.unsynced = null;
  }

  private journalWritten(name: string, bytes: Buffer): void {
    // Zeros allocate or clear a file.
    if (bytes.subarray(0, GENERATION_BYTES).every((byte) => byte === 0)) return;
    const kind = KINDS[bytes.readUInt8(KIND_AT)] ?? 'unknown';
    if (this.unsynced !== null)
      this.violated(`${name} gets a record (${kind}) before the last one of ${this.unsynced.name} is synced`);
    const commitIndex = bytes.readUIntBE(COMMIT_INDEX_AT, COMMIT_INDEX_BYTES);
    if (kind === 'opening' && commitIndex > this.syncedCommitIndex)
      this.violated(
        `${name} opens with commitIndex ${commitIndex}, and ${this.syncedCommitIndex} is on disk`,
      );
    if (!UNSYNCED_KINDS.includes(kind)) this.unsynced = { name, commitIndex };
  }

  private segmentWritten(bytes: Buffer): void {
    const last = lastIndexIn(bytes);
    if (last > this.syncedCommitIndex)
      this.violated(
        `entry ${last} reaches a segment while the journal has commitIndex ${this.syncedCommitIndex} on disk`,
      );
  }
}

/** The index of the last entry in a write to a segment; 0 for the write of its footer. */
function lastIndexIn(bytes: Buffer): number {
  try {
    return decodeEntries(bytes).at(-1)?.index ?? 0;
  } catch (thrown) {
    if (thrown instanceof MalformedEntryError) return 0;
    throw thrown;
  }
}
