/**
 * `backup --into`. It takes no lock. A file or a series appears by one rename, when it is complete and on
 * disk. The folder is listed before the head is requested, so the head is never older than a listed file.
 */
import { existsSync, renameSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { entryHash, followsHash, isErased, type Entry } from '../entry/Entry';
import type { LogPoint } from '../entry/LogPoint';
import { FileError } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import { syncDirectory } from '../system/files';
import { makeDirectory } from '../storage/directory/durableFile';
import { chainFault } from '../storage/storeRules';
import { incrementAfter, lastIndexOf, type BackupHead } from './BackupHead';
import type { BackupSource, OnProgress } from './BackupSource';
import { BackupWriter } from './BackupWriter';
import { markedSeries, markSeries } from './erasedMarks';
import { inPartialFolder, removeLeftovers } from './partialFolder';
import { fileNameOf, newestSeries, nextSeriesName, Series, seriesNames, unlessBad } from './Series';
import { againIfOvertaken, copyLog, noneIfMalformed } from './takeBackup';

export interface SeriesOptions {
  readonly source: BackupSource;
  /** The folder of all series. It is made if it is missing. */
  readonly folder: string;
  /** Whether to begin a new series in any case. */
  readonly full?: boolean;
  readonly onProgress?: OnProgress;
}

export type SeriesReason = 'first' | 'full' | 'restored' | 'trimmed' | 'damaged' | 'diverged';

export interface ExtendedSeries {
  readonly series: string;
  /** The new file; null if nothing was new. */
  readonly made: string | null;
  /** The header of the new file. If nothing was new, it counts no entries. */
  readonly head: BackupHead;
  /** null if the last series was continued. */
  readonly newSeries: SeriesReason | null;
  /** The series in the folder that may have values which the cluster has erased. */
  readonly withErasedValues: readonly string[];
}

type Extension = Omit<ExtendedSeries, 'withErasedValues'>;

/**
 * Adds the new entries to the last series of a folder, or begins a new series. If a file of the series is
 * missing, the new one begins at that gap, and so closes it.
 *
 * @throws FileError BACKUP_FOREIGN, FILE_FAILED; the errors of `takeBackup`, and those of the system.
 */
export async function extendSeries(options: SeriesOptions): Promise<ExtendedSeries> {
  const { folder } = options;
  makeDirectory(folder);
  if (seriesNames(folder).length === 0 && Series.at(folder) !== null)
    throw new RequestError('BAD_ARGUMENT', `${folder} is a single series: name the folder of all series`);
  removeLeftovers(folder);
  const extension = await againIfOvertaken(() => extend(options));
  return { ...extension, withErasedValues: markedSeries(folder) };
}

async function extend(options: SeriesOptions): Promise<Extension> {
  const { source, folder, full = false } = options;
  const names = seriesNames(folder);
  const [series] = newestSeries(folder, names);
  const outcome = series === undefined ? 'first' : await (full ? endSeries : continueSeries)(series, options);
  if (typeof outcome !== 'string' && !full) return outcome;
  const head = identified(await source.head(true));
  refuseOtherCluster(folder, head);
  const path = join(folder, nextSeriesName(names));
  const [newSeries, seenTo] =
    typeof outcome === 'string' ? [outcome, 0] : ['full' as const, lastIndexOf(outcome.head)];
  const isFirst = await write(head, seenTo, options, (file) => publish(dirname(file), path));
  // Another run has begun that series meanwhile, perhaps with fewer entries.
  if (!isFirst) return extend({ ...options, full: false });
  return { series: path, made: join(path, fileNameOf(head)), head, newSeries };
}

/**
 * A new series of a trimmed log with pairs has no point before its last trim. So the old one must reach it.
 * The old one also gets the latest orders, so that a restore from it carries them out.
 */
async function endSeries(series: Series, options: SeriesOptions): Promise<Extension | SeriesReason> {
  const { hasPairs = false, hasErasures = false, floor } = await options.source.head(false);
  return hasErasures || (hasPairs && floor.index > 0) ? continueSeries(series, options) : 'full';
}

/** Adds an increment if there are new entries, or returns why the series cannot go on. */
async function continueSeries(series: Series, options: SeriesOptions): Promise<Extension | SeriesReason> {
  const { source } = options;
  const last = unlessBad(() => series.headOf(series.chain.at(-1) ?? series.base, series.headOf(series.base)));
  if (last === null) return 'damaged';
  const now = identified(await source.head(false));
  if (now.identity !== last.identity || now.clusterId !== last.clusterId) return 'restored';
  if (now.floor.index > lastIndexOf(last))
    return series.lastIndex > lastIndexOf(last) ? 'damaged' : 'trimmed';
  const head = incrementAfter(last, now);
  const continued = { series: series.path, head, newSeries: null };
  if (now.headHash === last.headHash) return head.logs === 0 ? { ...continued, made: null } : 'damaged';
  const fault = head.entries > 0 ? await linkFault(source, head, now.floor) : 'diverged';
  if (fault !== null) return fault;
  const made = join(series.path, fileNameOf(head));
  await write(head, head.floor.index, options, (file) => publish(file, made));
  return { ...continued, made };
}

/**
 * Why an increment cannot follow its series. Only a correct hash proves that. Wrong bytes from the source are
 * left to the copy, which requests them again.
 *
 * @param floor that of the source
 */
async function linkFault(
  source: BackupSource,
  increment: BackupHead,
  floor: LogPoint,
): Promise<'damaged' | 'diverged' | null> {
  const end = increment.floor;
  const entryAt = async (index: number): Promise<Entry | undefined> =>
    (await source.read(index, { head: { ...increment, entries: 1 } }).catch(noneIfMalformed))[0];
  const next = await entryAt(end.index + 1);
  if (next === undefined) return null;
  // An erased entry may fit after any other (`buildErased`).
  if (isErased(next) || !followsHash(next, end)) {
    const previous = floor.index === end.index ? floor : await entryAt(end.index);
    if (previous === undefined || !followsHash(next, previous)) return null;
    if (!entryHash(previous).equals(entryHash(end))) return 'diverged';
  }
  // The last file's checksum was not checked, so its header may count the logs wrongly.
  return chainFault(next, end) === null ? null : 'damaged';
}

function identified(head: BackupHead): BackupHead {
  if (head.identity !== null) return head;
  throw new RequestError(
    'NO_LEADER',
    'this node has not joined its cluster yet: try again, or use another node',
  );
}

function refuseOtherCluster(folder: string, { clusterId }: BackupHead): void {
  for (const series of newestSeries(folder)) {
    const found = series.newestHead()?.clusterId;
    if (found === clusterId) return;
    if (found !== undefined)
      throw new FileError(
        'BACKUP_FOREIGN',
        `${folder} has the backups of another cluster, whose fingerprint is ${found}, not ${clusterId}; nothing was written: name another folder`,
      );
  }
}

/**
 * Writes a complete file into a partial folder, and lets `move` take it from there. Before that, it marks the
 * folder's series if the file has a new order, or a trim may have hidden one.
 *
 * @param seenTo Raft's index up to which the last series has this log; 0 if that is not known
 */
function write(
  head: BackupHead,
  seenTo: number,
  { source, folder, onProgress = () => undefined }: SeriesOptions,
  move: (file: string) => boolean,
): Promise<boolean> {
  return inPartialFolder(folder, async (partial) => {
    const file = join(partial, fileNameOf(head));
    const { lastOrder } = await BackupWriter.write(file, (writer) =>
      copyLog(source, head, writer, onProgress),
    );
    if (lastOrder > seenTo || (head.hasErasures === true && head.floor.index > seenTo)) markSeries(folder);
    return move(file);
  });
}

/** Renames a file or a folder durably. Returns false if another run has taken the name. */
function publish(from: string, to: string): boolean {
  let isFirst = !existsSync(to);
  try {
    if (isFirst) renameSync(from, to);
  } catch (error) {
    if (!existsSync(to)) throw error;
    isFirst = false;
  }
  syncDirectory(dirname(to));
  return isFirst;
}
