import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { entryHash, type Entry } from '../../entry/Entry';
import { GENESIS, type LogPoint } from '../../entry/LogPoint';
import { InvariantError, StartError } from '../../shared/errors';
import { MARKER_NAME, checkOwner, type StoreOwner } from '../directory/MarkerFile';
import type { LogStore } from '../LogStore';
import type { StoreDisk } from '../StoreDisk';
import { CONVERSION_STEP_BYTES, JOURNAL_BYTES } from '../StoreLimits';
import { asStoreFailed } from '../storeErrors';
import { ConversionStaging } from './ConversionStaging';
import { EarlierLog } from './EarlierLog';
import { convertedIdentity, type EarlierMarker } from './EarlierMarker';
import { findEarlierStore } from './findEarlierStore';

/** For stored data: this folder reads the data directories of 0.1.0, and converts them. */

/** The progress of a conversion. */
export interface ConversionProgress {
  readonly directory: string;
  /** The earlier format. */
  readonly format: number;
  /** The current phase. All entries are written first, and then read back to check them. */
  readonly step: 'write' | 'check';
  /** How many entries are written, or checked. */
  readonly done: number;
  readonly entries: number;
}

/** The result of a conversion. */
export interface Conversion {
  readonly directory: string;
  /** The earlier format. */
  readonly format: number;
  readonly logs: number;
  /** The folder of the earlier files, which are kept until a person removes them. */
  readonly kept: string;
}

/** Receives reports of a conversion, which takes some seconds for a million entries. */
export interface ConversionListener {
  /** Called after each MiB of entries or so. */
  readonly onProgress?: (progress: ConversionProgress) => void;
  readonly onConverted?: (conversion: Conversion) => void;
}

export interface ConversionTools {
  readonly owner: StoreOwner;
  /** Opens the owner's store of this version on a disk that nothing else uses. */
  readonly openStore: (disk: StoreDisk) => LogStore;
  /** Returns the free space on the disk, bytes. */
  readonly freeBytes: () => number;
  readonly listener?: ConversionListener | undefined;
}

/** Called after some entries, with the index of the last one. */
type OnStep = (index: number) => Promise<void>;

const MB = 1_000_000;

/** The number of journal files that each new store creates. */
const JOURNAL_FILES_MIN = 3;

/**
 * Converts a store of format 3 or 4 to one of this version, in its directory. Does nothing in a directory
 * without such a store. The new store is read back completely before it replaces the earlier one, whose files
 * are kept. After an error, the earlier store is unchanged. After a crash, the directory belongs to one of
 * the two stores, and the next start continues.
 *
 * Entries that the earlier store did not know to be committed are not committed in the new one. So the
 * members agree on the end of their logs as after any crash.
 *
 * @throws StartError DATA_FOREIGN, DATA_DAMAGED, STORE_FAILED; and errors of the system
 */
export async function convertEarlier(disk: StoreDisk, tools: ConversionTools): Promise<void> {
  const staging = new ConversionStaging(disk);
  const marker = findEarlierStore(disk);
  if (marker !== null) await convert(disk, staging, marker, tools);
  const kept = staging.putAway();
  if (kept === null || tools.listener?.onConverted === undefined) return;
  const store = tools.openStore(disk);
  const logs = store.last?.logNumber ?? 0;
  store.close();
  tools.listener.onConverted({ directory: disk.place, format: kept.format, logs, kept: kept.folder });
}

async function convert(
  disk: StoreDisk,
  staging: ConversionStaging,
  marker: EarlierMarker,
  tools: ConversionTools,
): Promise<void> {
  checkOwner(join(disk.place, MARKER_NAME), marker, tools.owner);
  const earlier = EarlierLog.open(disk, marker);
  try {
    staging.begin();
    await build(staging.built, marker, earlier, tools);
  } catch (error) {
    staging.undo();
    throw notConverted(error, disk.place, marker);
  } finally {
    earlier.close();
  }
  staging.finish();
}

async function build(
  disk: StoreDisk,
  marker: EarlierMarker,
  earlier: EarlierLog,
  { openStore, freeBytes, listener }: ConversionTools,
): Promise<void> {
  checkRoom(earlier, freeBytes());
  const stepOf =
    (step: ConversionProgress['step']): OnStep =>
    async (done) => {
      const { format } = marker;
      listener?.onProgress?.({ directory: disk.place, format, step, done, entries: earlier.lastIndex });
      // Between two batches of entries, the process handles signals, and the store's work on other threads
      // can finish.
      await nextTurn();
    };
  let last: Entry | null;
  let store = openStore(disk);
  try {
    last = await write(store, marker, earlier, stepOf('write'));
  } finally {
    store.close();
  }
  store = openStore(disk);
  try {
    await check(store, last, stepOf('check'));
  } finally {
    store.close();
  }
}

/** Writes the state and all entries of the earlier store. Returns the last entry. */
async function write(
  store: LogStore,
  marker: EarlierMarker,
  earlier: EarlierLog,
  onStep: OnStep,
): Promise<Entry | null> {
  const identity = convertedIdentity(marker);
  store.setMembership(marker.membership);
  if (identity !== null) store.setIdentity(identity);
  store.saveHardState(earlier.hardState);
  let last: Entry | null = null;
  let entries: Entry[] = [];
  let bytes = 0;
  for (last of earlier.entries()) {
    entries.push(last);
    bytes += last.bytes.length;
    if (bytes < CONVERSION_STEP_BYTES && last.index < earlier.lastIndex) continue;
    store.append(entries, Math.min(earlier.commitIndex, last.index));
    entries = [];
    bytes = 0;
    await onStep(last.index);
  }
  return last;
}

/**
 * Reads all entries back, which checks the chain of their hashes. Then an equal last entry proves that all
 * are equal.
 */
async function check(store: LogStore, last: Entry | null, onStep: OnStep): Promise<void> {
  const expected = last ?? GENESIS;
  let found: LogPoint = GENESIS;
  while (found.index < expected.index) {
    found = readBack(store, found.index);
    await onStep(found.index);
  }
  if (!entryHash(found).equals(entryHash(expected))) throw unreadable(store);
}

/** Reads some entries that come after an index; returns the last one. */
function readBack(store: LogStore, after: number): Entry {
  try {
    const last = store.read(after + 1, CONVERSION_STEP_BYTES, Infinity).at(-1);
    if (last !== undefined) return last;
  } catch (cause) {
    throw unreadable(store, cause);
  }
  throw unreadable(store);
}

function unreadable({ place }: LogStore, cause?: unknown): StartError {
  return new StartError(
    'STORE_FAILED',
    `the log that was written to ${place} cannot be read back: check that the disk works, then start again`,
    { cause },
  );
}

/**
 * Refuses a disk that cannot hold the old and the converted store together, since the earlier files stay. If
 * the disk fills up later, the system reports an error.
 *
 * @throws StartError STORE_FAILED
 */
function checkRoom({ bytes }: EarlierLog, freeBytes: number): void {
  const needed = bytes + JOURNAL_FILES_MIN * JOURNAL_BYTES;
  if (freeBytes >= needed) return;
  throw new StartError(
    'STORE_FAILED',
    `a conversion needs ${Math.ceil(needed / MB)} MB of the disk, and ${Math.floor(freeBytes / MB)} MB are free: free up more, then start again`,
  );
}

/**
 * The error for a failed conversion. It says that the earlier data can still be used, unless `thrown` reports
 * a fault in those data.
 */
function notConverted(thrown: unknown, place: string, { format }: EarlierMarker): Error {
  const error = asStoreFailed(thrown, `cannot write to ${place}`);
  if (error instanceof InvariantError || (error instanceof StartError && error.code !== 'STORE_FAILED'))
    return error;
  return new StartError(
    'STORE_FAILED',
    `${place} has format ${format} and was not converted: ${error.message}. Its log is unchanged, and the version that wrote it can still use it`,
    { cause: thrown },
  );
}
