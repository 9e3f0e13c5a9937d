import { parseEntry, isOfErasure, isRunOrTtl, type Entry, entryHashHex } from '../entry/Entry';
import { HASH_BYTES, type LogPoint } from '../entry/LogPoint';
import { MalformedEntryError, FileError } from '../shared/errors';
import { LENGTH_BYTES, readEntryLength } from '../entry/entryFrames';
import { continuesRun, endsRun } from '../entry/run';
import { PairCheck } from '../storage/PairCheck';
import { chainFault } from '../storage/storeRules';
import {
  CHECKSUM_BYTES,
  damagedBackup,
  decodeHead,
  lastIndexOf,
  lastLogOf,
  type BackupHead,
} from './BackupHead';
import { HashedFile } from './HashedFile';

/** Reads a backup file as a stream. Each returned entry follows the one before it. */
export class BackupReader {
  /** The check for missing pairs. It covers the entries that {@link pages} has returned so far. */
  readonly pairs: PairCheck;

  private constructor(
    readonly head: BackupHead,
    private readonly file: HashedFile,
  ) {
    this.pairs = new PairCheck(head.floor.index, head.hasPairs, head.identity);
  }

  /** @throws FileError FILE_FAILED, BACKUP_FOREIGN, BACKUP_DAMAGED */
  static open(path: string, mayBeIncrement = false): BackupReader {
    const file = HashedFile.open(path);
    try {
      const head = decodeHead(file);
      if (head.isIncrement !== true || mayBeIncrement) return new BackupReader(head, file);
      if (!file.endsWithChecksum()) throw damagedBackup(path, 'is damaged: its checksum is wrong');
      throw new FileError(
        'BACKUP_FOREIGN',
        `${path} is an increment, not a whole backup: name the folder of its series`,
      );
    } catch (error) {
      file.close();
      throw error;
    }
  }

  get path(): string {
    return this.file.path;
  }

  /** Checks that the last entry's hash is where the file should end. @throws FileError BACKUP_DAMAGED */
  checkLength(): void {
    const end = this.file.lastBytes(HASH_BYTES + CHECKSUM_BYTES);
    if (end.toString('hex', 0, HASH_BYTES) !== this.head.headHash)
      throw damagedBackup(this.path, 'is truncated or damaged: it does not end with its last entry');
  }

  /**
   * Returns all entries, in pages of at most `maxBytes` (at least one entry). A page never ends inside a run,
   * so it may be longer by that run. The last page is only returned after the head hash and the checksum were
   * found correct. Call this once.
   *
   * @throws FileError BACKUP_DAMAGED, FILE_FAILED
   */
  *pages(maxBytes: number): Generator<readonly Entry[], void> {
    const { floor } = this.head;
    const last = lastIndexOf(this.head);
    let previous: LogPoint = floor;
    let page: Entry[] = [];
    let bytes = 0;
    for (let index = floor.index + 1; index <= last; index++) {
      const entry = this.next(index, previous);
      if (page.length > 0 && bytes + entry.bytes.length > maxBytes && !continuesRun(entry)) {
        yield page;
        page = [];
        bytes = 0;
      }
      page.push(entry);
      this.pairs.add(entry);
      bytes += entry.bytes.length;
      previous = entry;
    }
    this.checkEnd(previous);
    yield page;
  }

  close(): void {
    this.file.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  private next(index: number, previous: LogPoint): Entry {
    try {
      const length = readEntryLength(this.file.take(LENGTH_BYTES), 0);
      const entry = parseEntry(this.file.take(length));
      const fault = chainFault(entry, previous) ?? this.formatFault(entry);
      if (fault !== null) throw new MalformedEntryError(fault);
      return entry;
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      throw damagedBackup(this.file.path, `is damaged at position ${index}: ${error.message}`, error);
    }
  }

  private formatFault(entry: Entry): string | null {
    if (isOfErasure(entry) && this.head.hasErasures !== true) return 'its format has no erasures';
    if (!isRunOrTtl(entry)) return null;
    if ((this.head.hasTransactions ?? this.head.isIncrement) !== true)
      return 'its format has no transactions, and no pairs that expire';
    return entry.index === lastIndexOf(this.head) && !endsRun(entry) ? 'a transaction lacks its end' : null;
  }

  private checkEnd(last: LogPoint): void {
    const { file, head } = this;
    if (entryHashHex(last) !== head.headHash || last.logNumber !== lastLogOf(head))
      throw damagedBackup(file.path, 'is damaged: its last entry does not match its header');
    const checksum = file.digest();
    if (!file.take(CHECKSUM_BYTES).equals(checksum))
      throw damagedBackup(file.path, 'is damaged: its checksum is wrong');
    if (file.takeUpTo(1).length > 0)
      throw damagedBackup(file.path, `is damaged: bytes follow after its end at ${file.position - 1}`);
  }
}
