import { errorOf } from '../../system/systemErrors';
import { INDEX_NAME, indexName } from '../indexName';
import type { ReadableFile, StoreDisk, StoreFile } from '../StoreDisk';
import { inSteps, type Steps } from './steps';

/** The folder of the search indexes in a data directory. */
export const SEARCH_FOLDER = 'search';

/** The folder of the tables of names. */
export const NAMES_FOLDER = 'names';

/** The bytes that one step writes. */
const STEP_BYTES = 256 * 1024;

/** A folder of files that are derived from segments. Each is named by the first index of its segment. */
export class SearchFolder {
  /** @param onSpace gets the bytes that a write has taken (negative), or a removal has freed */
  constructor(
    private readonly disk: StoreDisk,
    private readonly folder: string,
    private readonly onSpace: (bytes: number) => void,
  ) {}

  /** The segments that have a file. A folder that cannot be read counts as empty. */
  list(): number[] {
    try {
      const names = this.disk.names(this.folder);
      return names.filter((name) => INDEX_NAME.test(name)).map(Number);
    } catch {
      return [];
    }
  }

  /** Opens a file for one call of `read`. Returns null if it is missing. @throws the system's errors */
  reading<Result>(first: number, read: (file: ReadableFile) => Result): Result | null {
    const file = this.disk.open(this.pathOf(first));
    if (file === null) return null;
    try {
      return read(file);
    } finally {
      file.close();
    }
  }

  /** Writes a file. An unfinished one is removed. @throws the system's errors */
  *write(first: number, content: Buffer): Steps<void> {
    const file = this.create(first);
    let written = 0;
    const writePart = (from: number, to: number): void => {
      file.write(content.subarray(from), from, to - from);
      this.onSpace(from - to);
      written = to;
    };
    try {
      yield* inSteps(content.length, STEP_BYTES, writePart);
    } finally {
      errorOf(() => file.close());
      if (written < content.length) this.remove(first);
    }
  }

  /** Removes a file, and ignores errors. A file that stays is checked before any use. */
  remove(first: number): void {
    let bytes = 0;
    errorOf(() => (bytes = this.reading(first, ({ size }) => size) ?? 0));
    if (errorOf(() => this.disk.remove(this.pathOf(first))) === null) this.onSpace(bytes);
  }

  /** Like {@link remove}, on another thread. The next measurement of the disk finds the space. */
  removeLater(first: number): void {
    this.disk.removeLater(this.pathOf(first), () => undefined);
  }

  private create(first: number): StoreFile {
    try {
      return this.disk.create(this.pathOf(first));
    } catch {
      // The folder is made only now, because that takes a sync. A person may have removed it at any time.
      this.disk.makeFolder(this.folder);
      return this.disk.create(this.pathOf(first));
    }
  }

  private pathOf(first: number): string {
    return `${this.folder}/${indexName(first)}`;
  }
}
