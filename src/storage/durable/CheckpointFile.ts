import { createHash, type Hash } from 'node:crypto';
import { HASH_BYTES } from '../../entry/LogPoint';
import { PAIR_BYTES_MAX, RECORD_BYTES_MAX } from '../../limits/pairs';
import { errorOf } from '../../system/systemErrors';
import type { StoredCheckpoint } from '../LogStore';
import type { StoreDisk, StoreFile } from '../StoreDisk';

const NAME = 'pairs';
const UNFINISHED_NAME = 'pairs.new';
/**
 * Names the file's layout. The file's hash covers this text, so a file of another layout counts as damaged.
 */
const LAYOUT = 'mokka pairs 1';
/**
 * The largest valid checkpoint, bytes. It has the keys of all pairs, and its other data are less than
 * their limits of bytes too. A longer file is damaged, and is not read into memory.
 */
const FILE_BYTES_MAX = 2 * (PAIR_BYTES_MAX + RECORD_BYTES_MAX);

/**
 * The file with the checkpoint of the index of pairs: its content, and a SHA-256. It is written in the
 * background under a temporary name. No call throws, because the index can be rebuilt from the log. A file
 * that is damaged or cannot be read is removed, and a write that fails is dropped.
 */
export class CheckpointFile implements StoredCheckpoint {
  private savedBytes = 0;
  private writtenBytes = 0;
  private unfinished: StoreFile | null = null;

  constructor(
    private readonly disk: StoreDisk,
    /** Whether the store would still take logs after it has grown by this many bytes. */
    private readonly hasRoomFor: (bytes: number) => boolean,
  ) {}

  /** The disk space that the saved checkpoint and an unfinished one take. */
  get bytes(): number {
    return this.savedBytes + this.writtenBytes;
  }

  get isWriting(): boolean {
    return this.unfinished !== null;
  }

  read(): Buffer | null {
    this.abandon();
    try {
      const file = this.disk.open(NAME);
      if (file === null) return null;
      const content = checkedContent(file);
      this.savedBytes = content.length + HASH_BYTES;
      return content;
    } catch {
      this.remove();
      return null;
    }
  }

  write(pieces: Iterator<Buffer>, bytes: number): boolean {
    if (!this.hasRoomFor(bytes)) return false;
    this.attempt(() => {
      this.unfinished = this.disk.create(UNFINISHED_NAME);
      this.writeNext(this.unfinished, pieces, newHash());
    });
    return true;
  }

  /**
   * Removes the checkpoint, and ignores errors. A file that stays does no harm: a start checks that a
   * checkpoint fits the log.
   */
  remove(): void {
    this.savedBytes = 0;
    errorOf(() => this.disk.remove(NAME));
  }

  /** Stops a write in progress. */
  close(): void {
    const { unfinished } = this;
    this.unfinished = null;
    this.writtenBytes = 0;
    errorOf(() => unfinished?.close());
  }

  private writeNext(file: StoreFile, pieces: Iterator<Buffer>, hash: Hash): void {
    if (file !== this.unfinished) return;
    const next = pieces.next();
    const piece = next.done === true ? hash.digest() : next.value;
    file.write(piece, this.writtenBytes, piece.length);
    this.writtenBytes += piece.length;
    if (next.done === true) file.syncLater((error) => this.attempt(() => this.finish(file, error)));
    else this.disk.afterTurn(() => this.attempt(() => this.writeNext(file, pieces, hash.update(piece))));
  }

  private finish(file: StoreFile, syncError: Error | null): void {
    if (file !== this.unfinished) return;
    if (syncError !== null) throw syncError;
    const { writtenBytes } = this;
    this.close();
    this.disk.rename(UNFINISHED_NAME, NAME);
    this.savedBytes = writtenBytes;
  }

  private abandon(): void {
    this.close();
    errorOf(() => this.disk.remove(UNFINISHED_NAME));
  }

  /** Runs a step of a write, and abandons the write if the step throws. */
  private attempt(work: () => void): void {
    if (errorOf(work) !== null) this.abandon();
  }
}

/**
 * Reads and closes a file, and returns it without its hash.
 *
 * @throws Error if it is damaged, or cannot be read
 */
function checkedContent(file: StoreFile): Buffer {
  try {
    const { size } = file;
    if (size > FILE_BYTES_MAX) throw new Error(`${file.path} is too long`);
    const bytes = Buffer.alloc(size);
    file.read(bytes, 0);
    const content = bytes.subarray(0, -HASH_BYTES);
    if (!newHash().update(content).digest().equals(bytes.subarray(-HASH_BYTES)))
      throw new Error(`${file.path} is damaged`);
    return content;
  } finally {
    file.close();
  }
}

function newHash(): Hash {
  return createHash('sha256').update(LAYOUT);
}
