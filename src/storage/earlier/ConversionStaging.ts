import { join } from 'node:path';
import { StartError, toError } from '../../shared/errors';
import { MARKER_NAME } from '../directory/MarkerFile';
import { JOURNAL_NAME } from '../journal/Journal';
import { replaceFile } from '../directory/durableFile';
import { SEGMENTS_FOLDER } from '../segments/Segments';
import { type StoreDisk, readContent } from '../StoreDisk';
import { EARLIER_JOURNAL_NAME } from './EarlierJournal';
import { LMDB_NAME } from './EarlierLog';
import { parseEarlierMarker, type EarlierMarker } from './EarlierMarker';

/** A copy of the earlier marker. It exists from the beginning of a conversion to its end. */
const COPY_NAME = 'marker.earlier.json';

/** The marker of the new store, until it replaces the earlier one. */
const BUILT_NAME = 'marker.converted.json';

/** The files of an earlier store, except its marker. */
const EARLIER_NAMES = [LMDB_NAME, `${LMDB_NAME}-lock`, EARLIER_JOURNAL_NAME];

/**
 * Codes of the system's errors for a path that is a file, a link that leads nowhere, another user's folder,
 * or a folder on another disk.
 */
const TAKES_NO_FILES = ['ENOTDIR', 'EEXIST', 'EACCES', 'EXDEV'];

/** The files of an earlier store after its conversion. */
export interface KeptFiles {
  readonly format: EarlierMarker['format'];
  /** The folder to which the files were moved. */
  readonly folder: string;
}

/**
 * A store's directory while it is converted. Files of the two formats have different names. So the new store
 * is built at its final path, and only its marker has another name until the end. Each step is on disk before
 * the next one begins:
 *
 * 1. {@link begin} copies the earlier marker.
 * 2. The new store is built on {@link built}.
 * 3. {@link finish} gives the new marker the name of the earlier one. Before this step the directory belongs
 *    to the earlier store, and afterwards to the new one.
 * 4. The earlier files are moved to a folder of their own, the copy of their marker last.
 *
 * After a crash, the marker and the copy from step 1 show which step was completed last.
 */
export class ConversionStaging {
  constructor(private readonly disk: StoreDisk) {}

  /**
   * Prepares the directory for a new store, and removes the files of a conversion that was killed.
   *
   * @throws StartError DATA_FOREIGN when the directory has a store of this version that no conversion was
   * building.
   */
  begin(): void {
    if (!this.isBegun && this.builtNames().length > 0) throw this.twoStores();
    this.removeBuilt();
    replaceFile(this.disk, COPY_NAME, readContent(this.disk, MARKER_NAME)?.toString() ?? '');
  }

  /** The disk as the new store sees it: the marker's usual name leads to the new store's marker. */
  get built(): StoreDisk {
    const { disk } = this;
    const named = (name: string): string => (name === MARKER_NAME ? BUILT_NAME : name);
    return {
      place: disk.place,
      names: (folder) => disk.names(folder),
      makeFolder: (folder) => disk.makeFolder(folder),
      open: (name) => disk.open(named(name)),
      create: (name) => disk.create(named(name)),
      rename: (from, to) => disk.rename(named(from), named(to)),
      remove: (name) => disk.remove(named(name)),
      removeLater: (name, done) => disk.removeLater(named(name), done),
      syncNames: (folder) => disk.syncNames(folder),
      syncNamesLater: (folder, done) => disk.syncNamesLater(folder, done),
      afterTurn: (work) => disk.afterTurn(work),
    };
  }

  /**
   * Removes the files that were built, after an error. The next start removes those that cannot be removed
   * now.
   */
  undo(): void {
    try {
      this.removeBuilt();
      this.disk.remove(COPY_NAME);
      this.disk.syncNames('');
    } catch {
      // Ignored: the caller reports the error that ended the conversion.
    }
  }

  /** Gives the directory to the new store, which must be complete and on disk. */
  finish(): void {
    this.disk.rename(BUILT_NAME, MARKER_NAME);
    this.disk.syncNames('');
  }

  /**
   * Moves the files of the earlier store to a folder of their own. Returns null if there is no conversion to
   * finish.
   */
  putAway(): KeptFiles | null {
    const { disk } = this;
    const copy = parseEarlierMarker(readContent(disk, COPY_NAME)?.toString() ?? '');
    if (copy === null) return null;
    const there = disk.names('');
    const moves = EARLIER_NAMES.filter((name) => there.includes(name)).map((name) => [name, name] as const);
    const folder = this.moveToFolder(copy.format, [...moves, [COPY_NAME, MARKER_NAME]]);
    disk.syncNames(folder);
    disk.syncNames('');
    return { format: copy.format, folder: join(disk.place, folder) };
  }

  /**
   * Moves files to a folder that has no files of these names, so that the files of an earlier conversion are
   * kept. If the folder's name is taken by something into which no files can be moved, the next name is
   * tried.
   */
  private moveToFolder(format: number, moves: readonly (readonly [from: string, to: string])[]): string {
    const { disk } = this;
    const there = disk.names('');
    for (let number = 1; ; number++) {
      const folder = `format-${format}${number === 1 ? '' : `-${number}`}`;
      try {
        disk.makeFolder(folder);
        const names = disk.names(folder);
        if (moves.some(([, to]) => names.includes(to))) continue;
        for (const [from, to] of moves) disk.rename(from, `${folder}/${to}`);
        return folder;
      } catch (error) {
        const { code = '' }: NodeJS.ErrnoException = toError(error);
        if (!there.includes(folder) || !TAKES_NO_FILES.includes(code)) throw error;
      }
    }
  }

  /** The files of the new store, except its marker. */
  private builtNames(): string[] {
    const { disk } = this;
    const segments = disk.names(SEGMENTS_FOLDER).map((name) => `${SEGMENTS_FOLDER}/${name}`);
    return [...segments, ...disk.names('').filter((name) => JOURNAL_NAME.test(name))];
  }

  private get isBegun(): boolean {
    return this.disk.names('').includes(COPY_NAME);
  }

  /**
   * Removes the files of the new store. Does nothing unless a conversion has begun, because files with these
   * names would otherwise be a node's real data.
   */
  private removeBuilt(): void {
    if (!this.isBegun) return;
    const names = this.builtNames();
    for (const name of [...names, BUILT_NAME]) this.disk.remove(name);
    if (names.some((name) => name.startsWith(SEGMENTS_FOLDER))) this.disk.syncNames(SEGMENTS_FOLDER);
    this.disk.syncNames('');
  }

  private twoStores(): StartError {
    const { place } = this.disk;
    const names = new Set(this.builtNames().map((name) => name.split('/')[0]));
    return new StartError(
      'DATA_FOREIGN',
      `${place} holds the log of an earlier version, and other files where this version keeps its log: ${[...names].join(', ')}. To convert the earlier log, move these elsewhere, and start again. If they are the log that you want, move ${[...EARLIER_NAMES, MARKER_NAME].join(', ')} elsewhere, and put the ${MARKER_NAME} of that log back`,
    );
  }
}
