/**
 * The names in a folder of backups:
 *
 * | name | content |
 * | --- | --- |
 * | `000001/` | a series |
 * | `000001/FIRST-LAST-HASH.backup` | its first file: a whole backup |
 * | `000001/FIRST-LAST-HASH.increment` | later entries |
 * | `000001/has-erased-values` | an empty mark (`erasedMarks`) |
 * | `partial-RANDOM/` | a series or an increment that is not complete yet |
 *
 * FIRST and LAST are Raft's indexes, and HASH begins the last entry's hash. So equal names have equal
 * entries. Two runs at once may write ranges that overlap. All other names are ignored.
 */
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { FileError, toError } from '../shared/errors';
import { indexName } from '../storage/indexName';
import { damagedBackup, lastIndexOf, type BackupHead } from './BackupHead';
import { BackupReader } from './BackupReader';
import { isPresent } from '../system/files';

const SERIES_DIGITS = 6;
const SERIES_NAME = /^\d{6,}$/;
const HASH_DIGITS = 16;
const FILE_NAME = /^(\d{20})-(\d{20})-[0-9a-f]{16}\.(backup|increment)$/;

/** A file of a series, as its name describes it. */
export interface SeriesFile {
  readonly name: string;
  readonly first: number;
  readonly last: number;
  readonly isIncrement: boolean;
}

/** A whole backup and its increments, in one folder. */
export class Series {
  private constructor(
    readonly path: string,
    private readonly listing: readonly SeriesFile[] | FileError,
  ) {}

  /**
   * Lists the series at a path; null if that is no folder, or has no file of a series. A folder that cannot
   * be read counts as a series, or a restore would take an older one in silence.
   */
  static at(path: string): Series | null {
    try {
      const files = listFiles(path);
      return files.length === 0 ? null : new Series(path, files);
    } catch (cause) {
      const { code, message }: NodeJS.ErrnoException = toError(cause);
      const isRemoved = code === 'ENOENT' && !isPresent(path);
      if (isRemoved || code === 'ENOTDIR') return null;
      return new Series(path, new FileError('FILE_FAILED', `cannot read ${path}: ${message}`, { cause }));
    }
  }

  /** At least one, ordered by their ranges. @throws FileError FILE_FAILED */
  get files(): readonly SeriesFile[] {
    if (this.listing instanceof FileError) throw this.listing;
    return this.listing;
  }

  /** The highest index in any file, even after a gap. */
  get lastIndex(): number {
    return this.files.reduce((end, { last }) => Math.max(end, last), 0);
  }

  /** The whole backup with which the series begins. @throws FileError BACKUP_DAMAGED */
  get base(): SeriesFile {
    const base = this.files.find(({ isIncrement }) => !isIncrement);
    if (base !== undefined) return base;
    throw damagedBackup(this.path, 'lacks its first file, whose name ends with .backup');
  }

  /** The files that continue each other from the base on, up to the first gap. */
  get chain(): SeriesFile[] {
    const chain = [this.base];
    let end = this.base.last;
    for (const file of this.files) {
      if (file.first > end + 1) break;
      if (file.last > end) chain.push(file);
      end = Math.max(end, file.last);
    }
    return chain;
  }

  pathOf({ name }: SeriesFile): string {
    return join(this.path, name);
  }

  /**
   * Opens a file, and checks that its header matches its name. The caller must close it.
   *
   * @param cluster the header of the base, whose cluster the file must be of
   * @throws FileError BACKUP_DAMAGED, BACKUP_FOREIGN, FILE_FAILED
   */
  open(file: SeriesFile, cluster?: BackupHead): BackupReader {
    const path = this.pathOf(file);
    const reader = BackupReader.open(path, file.isIncrement);
    const { head } = reader;
    const { clusterId, identity } = cluster ?? head;
    const isOwn = head.clusterId === clusterId && head.identity === identity;
    if (isOwn && fileNameOf(head) === file.name) return reader;
    reader.close();
    if (isOwn) throw damagedBackup(path, 'is damaged or was renamed: its header does not match its name');
    throw foreignFile(path, `is of another cluster than ${this.base.name}`);
  }

  /**
   * Opens the base. Each folder of backups begins with series 000001, so copies of two such folders can mix
   * the series of two clusters. Nothing shows which of them is wanted.
   *
   * @throws as `open`
   */
  openBase(): BackupReader {
    const bases = this.files.filter(({ isIncrement }) => !isIncrement);
    const heads = bases.length > 1 ? bases.flatMap((base) => unlessBad(() => this.headOf(base)) ?? []) : [];
    if (new Set(heads.map(({ identity }) => identity)).size <= 1) return this.open(this.base);
    const list = heads.map((head) => `${fileNameOf(head)} has ${head.logs} logs`).join(', and ');
    throw new FileError(
      'BACKUP_FOREIGN',
      `${this.path} mixes the series of several clusters: ${list}; sort its files by their dates into a folder for each`,
    );
  }

  /**
   * Reads the header of a file, and checks that the file is not cut. It reads no entries. @throws as `open`
   */
  headOf(file: SeriesFile, cluster?: BackupHead): BackupHead {
    using reader = this.open(file, cluster);
    reader.checkLength();
    return reader.head;
  }

  /**
   * The header of the last file that is of the base's cluster, and not cut; null if there is none. It
   * describes even a damaged series.
   */
  newestHead(): BackupHead | null {
    const cluster = unlessBad(() => this.headOf(this.base)) ?? undefined;
    for (const file of this.files.toReversed()) {
      const head = unlessBad(() => this.headOf(file, cluster));
      if (head !== null) return head;
    }
    return null;
  }
}

function listFiles(folder: string): SeriesFile[] {
  const files: SeriesFile[] = [];
  for (const name of readdirSync(folder).sort()) {
    const [, first, last, kind] = FILE_NAME.exec(name) ?? [];
    if (kind !== undefined)
      files.push({ name, first: Number(first), last: Number(last), isIncrement: kind === 'increment' });
  }
  return files;
}

/** Lists the series of a folder one by one, the newest first. */
export function* newestSeries(folder: string, names = seriesNames(folder)): Generator<Series, void> {
  for (const name of names.toReversed()) {
    const series = Series.at(join(folder, name));
    if (series !== null) yield series;
  }
}

/** The series that a user's path names, the oldest first: that series itself, or all in that folder. */
export function allSeries(folder: string): Series[] {
  const numbered = [...newestSeries(folder)].reverse();
  const own = numbered.length === 0 ? Series.at(folder) : null;
  return own === null ? numbered : [own];
}

/** The numbered names in a folder, the lowest first. */
export function seriesNames(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => SERIES_NAME.test(name))
    .sort((one, other) => Number(BigInt(one) - BigInt(other)));
}

export function nextSeriesName(names: readonly string[]): string {
  return String(BigInt(names.at(-1) ?? 0) + 1n).padStart(SERIES_DIGITS, '0');
}

export function hasSeriesName(path: string): boolean {
  return SERIES_NAME.test(basename(path));
}

export function fileNameOf(head: BackupHead): string {
  const range = `${indexName(head.floor.index + 1)}-${indexName(lastIndexOf(head))}`;
  return `${range}-${head.headHash.slice(0, HASH_DIGITS)}.${head.isIncrement === true ? 'increment' : 'backup'}`;
}

/** BACKUP_FOREIGN for a file in a series. `reason` follows the file's path in the message. */
export function foreignFile(path: string, reason: string): FileError {
  return new FileError('BACKUP_FOREIGN', `${path} ${reason}: move it out of the series`);
}

/**
 * Returns null if `read` finds a damaged or foreign file. Other errors are thrown, such as a denied access.
 */
export function unlessBad<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (error instanceof FileError && ['BACKUP_DAMAGED', 'BACKUP_FOREIGN'].includes(error.code)) return null;
    throw error;
  }
}
