import { createHash, type Hash } from 'node:crypto';
import { HASH_BYTES } from '../../entry/LogPoint';
import { errorOf } from '../../system/systemErrors';
import type { StoredCheckpoint } from '../LogStore';
import { readContent, type StoreDisk, type StoreFile } from '../StoreDisk';
import { isDiskFull } from '../storeErrors';

const NAME = 'pairs';
const UNFINISHED_NAME = 'pairs.new';
/** The hash covers this, so a file of another layout counts as damaged. */
const LAYOUT = 'mokka pairs 1';

/** The store that the file belongs to. */
interface CheckpointOwner {
  /** Whether the store still takes logs with this many bytes more. */
  hasRoomFor(bytes: number): boolean;
  failed(error: Error): void;
}

/**
 * The file with the checkpoint of the index of pairs: its content, and a SHA-256. It is written in the background under another
 * name. The log has all its facts, so a damaged file is removed, and a full disk only drops the checkpoint.
 */
export class CheckpointFile implements StoredCheckpoint {
  private savedBytes = 0;
  private writtenBytes = 0;
  private unfinished: StoreFile | null = null;

  constructor(
    private readonly disk: StoreDisk,
    private readonly owner: CheckpointOwner,
  ) {}

  /** The disk space that the files take. */
  get bytes(): number {
    return this.savedBytes + this.writtenBytes;
  }

  get isWriting(): boolean {
    return this.unfinished !== null;
  }

  read(): Buffer | null {
    let content: Buffer | null = null;
    this.attempt(() => {
      this.abandon();
      const bytes = readContent(this.disk, NAME);
      if (bytes === null) return;
      this.savedBytes = bytes.length;
      const hashed = bytes.subarray(0, -HASH_BYTES);
      if (newHash().update(hashed).digest().equals(bytes.subarray(-HASH_BYTES))) content = hashed;
      else this.remove();
    });
    return content;
  }

  write(pieces: Iterator<Buffer>, bytes: number): boolean {
    if (!this.owner.hasRoomFor(bytes)) return false;
    this.attempt(() => {
      this.unfinished = this.disk.create(UNFINISHED_NAME);
      this.writeNext(this.unfinished, pieces, newHash());
    });
    return true;
  }

  remove(): void {
    this.savedBytes = 0;
    this.attempt(() => this.disk.remove(NAME));
  }

  /** Stops a write in progress. */
  close(): void {
    const { unfinished } = this;
    this.unfinished = null;
    this.writtenBytes = 0;
    unfinished?.close();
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
    this.disk.remove(UNFINISHED_NAME);
  }

  private attempt(work: () => void): void {
    const error = errorOf(work);
    const failure = isDiskFull(error) ? errorOf(() => this.abandon()) : error;
    if (failure !== null) this.owner.failed(failure);
  }
}

function newHash(): Hash {
  return createHash('sha256').update(LAYOUT);
}
