import { hash } from 'node:crypto';
import { join } from 'node:path';
import { MalformedEntryError, toError } from '../../shared/errors';
import { RECEIPT_BYTES, Receipts } from '../../entry/Receipts';
import { errorOf } from '../../system/systemErrors';
import { INDEX_NAME, indexName } from '../indexName';
import { damaged } from '../storeErrors';
import { type StoreDisk, type StoreFile, readContent } from '../StoreDisk';
import { HASH_BYTES } from '../../entry/LogPoint';

export const RECEIPTS_FOLDER = 'receipts';

const MAGIC = Buffer.from('mokkaRC1');
const UNFINISHED_NAME = /^\d{20}\.new$/;

/**
 * The files of receipts. A file's name is the index of its first entry. Its content is `mokkaRC1`, the
 * receipts in the form of {@link Receipts}, and a SHA-256 over both. Each file is first written completely
 * under another name, and then never changes. Release 0.2.0 ignores these files.
 */
export class ReceiptFiles {
  /** The last index in each file, by its first index. */
  private readonly ranges = new Map<number, number>();
  /** The number of receipts in all files, including those that `write` is syncing. */
  private count = 0;
  /**
   * The files that `write` is syncing, by their first index. A later write with the same index replaces such
   * a file.
   */
  private readonly syncing = new Map<number, StoreFile>();
  private closed = false;

  constructor(private readonly disk: StoreDisk) {}

  /** The disk space that the files take, apart from a few bytes each. */
  get bytes(): number {
    return this.count * RECEIPT_BYTES;
  }

  /** All receipts, in the order of their entries. @throws StartError DATA_DAMAGED */
  readAll(): Receipts[] {
    const names = this.disk.names(RECEIPTS_FOLDER);
    for (const name of names) if (UNFINISHED_NAME.test(name)) this.disk.remove(pathOf(name));
    const batches = names
      .filter((name) => INDEX_NAME.test(name))
      .sort()
      .map((name) => this.read(pathOf(name)));
    for (const batch of batches) this.addRange(batch);
    return batches;
  }

  /**
   * Writes receipts and calls `done`, during this call or in a later turn of the event loop, with null when
   * they are on disk or replaced. Then removes the files whose entries are all below `oldest`.
   */
  write(receipts: Receipts, oldest: number, done: (error: Error | null) => void): void {
    const name = nameOf(receipts.first);
    let file: StoreFile;
    try {
      file = this.begin(receipts);
    } catch (error) {
      done(toError(error));
      return;
    }
    const count = receipts.last - receipts.first + 1;
    this.count += count;
    this.syncing.set(receipts.first, file);
    file.syncLater((error) => {
      this.count -= count;
      file.close();
      if (this.closed) return;
      if (this.syncing.get(receipts.first) !== file) {
        done(null);
        return;
      }
      this.syncing.delete(receipts.first);
      const failed = error ?? errorOf(() => this.disk.rename(unfinished(name), name));
      if (failed !== null) {
        done(failed);
        return;
      }
      this.addRange(receipts);
      this.disk.syncNamesLater(RECEIPTS_FOLDER, (failure) => {
        if (this.closed) return;
        done(failure ?? errorOf(() => this.removeBelow(oldest)));
      });
    });
  }

  /**
   * Writes receipts, which are on disk on return. Then removes the files whose entries are all below
   * `oldest`.
   */
  writeNow(receipts: Receipts, oldest: number): void {
    const name = nameOf(receipts.first);
    const file = this.begin(receipts);
    try {
      file.sync();
    } finally {
      file.close();
    }
    this.disk.rename(unfinished(name), name);
    this.disk.syncNames(RECEIPTS_FOLDER);
    this.addRange(receipts);
    this.removeBelow(oldest);
  }

  /** Removes the files whose entries are all below `oldest`. */
  removeBelow(oldest: number): void {
    for (const [first, last] of this.ranges) {
      if (last >= oldest) continue;
      this.disk.remove(nameOf(first));
      this.dropRange(first);
    }
  }

  /** Stops: writes in progress are abandoned. */
  close(): void {
    this.closed = true;
  }

  private begin(receipts: Receipts): StoreFile {
    const name = unfinished(nameOf(receipts.first));
    this.disk.makeFolder(RECEIPTS_FOLDER);
    const content = Buffer.concat([MAGIC, receipts.bytes]);
    const bytes = Buffer.concat([content, hash('sha256', content, 'buffer')]);
    const file = this.disk.create(name);
    this.syncing.delete(receipts.first);
    try {
      file.write(bytes, 0, bytes.length);
      return file;
    } catch (error) {
      file.close();
      this.disk.remove(name);
      throw error;
    }
  }

  private addRange({ first, last }: Receipts): void {
    this.dropRange(first);
    this.ranges.set(first, last);
    this.count += last - first + 1;
  }

  private dropRange(first: number): void {
    this.count -= (this.ranges.get(first) ?? first - 1) - first + 1;
    this.ranges.delete(first);
  }

  private read(name: string): Receipts {
    const { place } = this.disk;
    const bytes = readContent(this.disk, name);
    if (bytes === null) throw damaged(join(place, name), 'is missing');
    try {
      const content = bytes.subarray(0, -HASH_BYTES);
      if (!hash('sha256', content, 'buffer').equals(bytes.subarray(-HASH_BYTES)))
        throw new MalformedEntryError('its checksum is wrong');
      return Receipts.decode(content.subarray(MAGIC.length));
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      throw damaged(join(place, name), `is damaged: ${error.message}`, error, place);
    }
  }
}

function nameOf(first: number): string {
  return pathOf(indexName(first));
}

function unfinished(name: string): string {
  return `${name}.new`;
}

function pathOf(name: string): string {
  return `${RECEIPTS_FOLDER}/${name}`;
}
