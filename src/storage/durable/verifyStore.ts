import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { StartError } from '../../shared/errors';
import { entryHash, EntryKind, type Entry } from '../../entry/Entry';
import { GENESIS, type LogPoint } from '../../entry/LogPoint';
import { archivedFiles, filesOfCluster, type ArchivedFile } from '../archive/archivedFiles';
import { ArchivedSegment } from '../archive/ArchivedSegment';
import { joinedLog, type ArchiveSource, differing } from '../archive/joinedLog';
import { DirectoryDisk } from '../directory/DirectoryDisk';
import { earlierFormat } from '../directory/earlierFormats';
import { MARKER_NAME, readStoreOwner } from '../directory/MarkerFile';
import { findEarlierStore } from '../earlier/findEarlierStore';
import { PAIRS_LEVEL } from '../LogStore';
import { PairCheck, type CheckedPairs } from '../PairCheck';
import { KEEP_TRIMMED } from '../segments/TrimmedSegments';
import { segmentName } from '../segments/Segment';
import { SEGMENTS_FOLDER } from '../segments/Segments';
import { asStoreFailed, damaged } from '../storeErrors';
import { knownFault, lastIndex } from '../storeRules';
import { DurableLogStore } from './DurableLogStore';
import { MiB } from '../../limits/bytes';

/** Bytes of entries that `npm run verify` reads between two reports of its progress. */
const VERIFY_STEP_BYTES = 4 * MiB;

export interface VerifiedStore extends CheckedPairs {
  /** The point before the first entry. Earlier entries are trimmed, or in no archive that was given. */
  readonly floor: Pick<LogPoint, 'index' | 'logNumber'>;
  /** The number of entries after the floor, including the empty ones of leaders. */
  readonly entries: number;
  /** The number of logs after the floor. */
  readonly logs: number;
  /** The hash of the last entry, which covers all entries before it; zeros when there is none. */
  readonly headHash: string;
  readonly bytes: number;
  /** The number of archived files, and the number of the last log in them; null when no archive was given. */
  readonly archived: { readonly files: number; readonly lastLog: number } | null;
  /** Why search indexes of the store cannot be used. They are derived, so that is no damage of the log. */
  readonly wrongIndexes: readonly string[];
}

/** The progress of a check: the number of entries read, the number of all entries, and the bytes read. */
export interface VerifyProgress {
  readonly read: number;
  readonly entries: number;
  readonly bytes: number;
}

/**
 * Checks every entry in the store of a stopped node, and the store's metadata and indexes by key. With
 * archives, the check begins at their first entry. Without a store, it ends at the last entry of the
 * archives.
 *
 * @param directories the node's data directory, and archives; in any order
 * @throws StartError DATA_LOCKED (the node is running), DATA_DAMAGED (names the first bad entry, or the
 * missing data), DATA_FOREIGN (the data are of another version, or the archive is of other clusters),
 * STORE_FAILED (there is no store, or it cannot be opened; it must be writable).
 */
export async function verifyStore(
  directories: readonly string[],
  onProgress: (progress: VerifyProgress) => void,
): Promise<VerifiedStore> {
  const all = directories.map((directory) => resolve(directory));
  try {
    const missing = all.find((path) => statSync(path, { throwIfNoEntry: false }) === undefined);
    if (missing !== undefined)
      throw new StartError(
        'STORE_FAILED',
        `there is no ${missing}: name a directory like data/node-0, an archive, or a file that backup wrote`,
      );
    all.forEach(refuseEarlier);
    const owned = all.flatMap((directory) => {
      const owner = readStoreOwner(new DirectoryDisk(directory));
      return owner === null ? [] : { directory, ...owner };
    });
    const [node, second] = owned;
    if (second !== undefined)
      throw new StartError(
        'STORE_FAILED',
        `${owned.map(({ directory }) => directory).join(' and ')} are both data directories: name one of them`,
      );
    const archives = all.filter((archive) => archive !== node?.directory);
    if (node === undefined) return await walk(sourcesIn(archives, null), null, onProgress);
    const store = await DurableLogStore.open({ ...node, archive: KEEP_TRIMMED });
    try {
      return await walk(sourcesIn(archives, store), store, onProgress);
    } finally {
      store.close();
    }
  } catch (error) {
    throw asStoreFailed(
      error,
      `cannot check ${all.join(', ')}; a data directory needs to be locked and written to`,
    );
  }
}

/**
 * The archived segments, and the store's segments that wait to be archived. Empty when no archive was given.
 */
function sourcesIn(archives: readonly string[], store: DurableLogStore | null): ArchivedSegment[] {
  const files = archives.flatMap((archive) => filesOfCluster(archive, store));
  const waiting = files.length > 0 && store !== null ? waitingFiles(store) : [];
  return [...files, ...waiting].map((file) => new ArchivedSegment(file));
}

function waitingFiles({ place, firstHeld }: DurableLogStore): ArchivedFile[] {
  return archivedFiles(`${place}/${SEGMENTS_FOLDER}`).filter(({ name }) => name < segmentName(firstHeld));
}

/** Reads and checks every entry, and the footers and indexes by key of each source. */
async function walk(
  archived: readonly ArchiveSource[],
  store: DurableLogStore | null,
  onProgress: (progress: VerifyProgress) => void,
): Promise<VerifiedStore> {
  // Archives may have more files than a call of Math.max can have arguments.
  const archivedTo = archived.reduce((highest, { last }) => Math.max(highest, last), 0);
  const firstHeld = archived.length === 0 ? (store?.floor.index ?? 0) + 1 : store?.firstHeld;
  const sources = [...archived];
  if (store !== null && firstHeld !== undefined) sources.push(new StoreSource(store, firstHeld));
  const begin = sources.reduce((lowest, { first }) => Math.min(lowest, first), Infinity) - 1;
  const start =
    [GENESIS, ...(store === null ? [] : [store.floor])].find(({ index }) => index === begin) ?? null;
  const end = sources.reduce((highest, { last }) => Math.max(highest, last), 0);
  let floor: VerifiedStore['floor'] | null = start;
  let last: LogPoint | null = start;
  let bytes = 0;
  let stepBytes = 0;
  let lastLog = 0;
  const pairs = pairCheckOf(store, begin);
  for (const entry of joinedLog(sources, start)) {
    pairs.add(entry);
    floor ??= { index: begin, logNumber: logNumberBefore(entry) };
    last = entry;
    if (entry.index === archivedTo) lastLog = entry.logNumber;
    bytes += entry.bytes.length;
    stepBytes += entry.bytes.length;
    if (stepBytes < VERIFY_STEP_BYTES && entry.index < end) continue;
    stepBytes = 0;
    onProgress({ read: entry.index - begin, entries: end - begin, bytes });
    await nextTurn();
  }
  const { index, logNumber } = floor ?? GENESIS;
  return {
    floor: { index, logNumber },
    entries: (last ?? GENESIS).index - index,
    logs: (last ?? GENESIS).logNumber - logNumber,
    headHash: entryHash(last ?? GENESIS).toString('hex'),
    bytes,
    archived: archived.length === 0 ? null : { files: archived.length, lastLog },
    ...pairs.result,
    wrongIndexes: store === null ? [] : await wrongIndexesOf(store),
  };
}

async function wrongIndexesOf(store: DurableLogStore): Promise<string[]> {
  const faults: string[] = [];
  for (const fault of store.prefixSearch.indexing.verify()) {
    if (fault !== null) faults.push(fault);
    await nextTurn();
  }
  return faults;
}

/**
 * Makes the check for missing pairs. It uses the store's floor if there is a store, because a node reads no
 * pairs from archives.
 */
function pairCheckOf(store: DurableLogStore | null, begin: number): PairCheck {
  return store === null ? new PairCheck(begin) : new PairCheck(store.floor.index, store.level >= PAIRS_LEVEL);
}

function logNumberBefore({ kind, logNumber }: Entry): number {
  return logNumber - (kind === EntryKind.Log ? 1 : 0);
}

/** The entries of a store as a source for {@link joinedLog}. The first one may be below the store's floor. */
class StoreSource implements ArchiveSource {
  readonly path: string;
  readonly last: number;
  private batch: readonly Entry[] = [];

  constructor(
    private readonly store: DurableLogStore,
    readonly first: number,
  ) {
    this.path = store.place;
    this.last = lastIndex(store);
  }

  entryAt(index: number, previous: LogPoint | null): Entry {
    const { floor } = this.store;
    if (previous?.index === floor.index && !entryHash(previous).equals(entryHash(floor)))
      throw differing(this.path, 'the archive', floor.index);
    const known = this.batch[index - (this.batch[0]?.index ?? Infinity)];
    if (known !== undefined) return known;
    // If the store's first entry is trimmed, only the archive has the entry before it.
    const joins = index === this.first && index > 1 && index <= floor.index;
    this.batch = this.store.held.read(
      index,
      this.last,
      VERIFY_STEP_BYTES,
      this.last,
      joins ? null : previous,
    );
    const [entry] = this.batch;
    const fault = entry === undefined ? 'it is missing' : knownFault(entry, index, previous);
    if (entry === undefined || fault !== null)
      throw joins ? this.notJoined(index) : this.damagedAt(index, fault);
    return entry;
  }

  end(): void {
    for (let next: number | null = this.store.floor.index + 1; next !== null;)
      next = this.store.checkKeys(next);
  }

  close(): void {
    this.batch = [];
  }

  private damagedAt(index: number, fault: string | null): StartError {
    return damaged(this.path, `is damaged at position ${index}: ${String(fault)}`, undefined, this.path);
  }

  private notJoined(index: number): StartError {
    return new StartError(
      'DATA_DAMAGED',
      `${this.path} does not continue the archive at position ${index}: one of them belongs to another cluster, or was altered; check each without the other, or with the archive of another node`,
    );
  }
}

/**
 * Refuses the formats that a start converts. A check must not change a directory, so it cannot convert one.
 */
function refuseEarlier(directory: string): void {
  const marker = findEarlierStore(new DirectoryDisk(directory));
  if (marker !== null) throw earlierFormat(join(directory, MARKER_NAME), marker.format);
}
