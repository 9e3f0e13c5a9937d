/** Chooses a file or a series, and a point in it, by the arguments of `restore`. */
import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { FileError } from '../../shared/errors';
import type { OnProgress } from '../../backup/BackupSource';
import { findPoint, rangeOf, type Until } from '../../backup/findPoint';
import type { RestoredBackup } from '../../backup/restoreBackup';
import { allSeries, hasSeriesName, Series, seriesNames } from '../../backup/Series';
import { pathOf, type Backup } from '../../backup/SeriesReader';
import { escapeControls } from '../../text/escapeControls';
import { wholeNumber } from '../../prompt/commands/wholeNumber';
import { indexOrTime } from '../shell/indexOrTime';
import { badArgument } from '../../shared/requestErrors';
import { rangeInWords } from './backupOutput';

/** Begins an --until that names any entry, such as a trim, by Raft's index. */
const POSITION = 'position:';

/** @throws RequestError BAD_ARGUMENT */
export function parseUntil(text: string): Until {
  const index = text.startsWith(POSITION) ? wholeNumber(text.slice(POSITION.length)) : null;
  if (index !== null) return { index };
  const value = indexOrTime('--until', text);
  return typeof value === 'number' ? { logNumber: value } : { time: value.getTime() };
}

/** The --until with which another restore ends at the same entry, however the series grows. */
export function untilOf({ index, logNumber, isAtLog }: RestoredBackup['end']): string {
  return isAtLog && logNumber > 0 ? String(logNumber) : `${POSITION}${index}`;
}

/**
 * The file or series at a path, or the last series of a folder.
 *
 * @throws RequestError BAD_ARGUMENT if the series have several identities; FileError
 */
export async function chooseBackup(path: string, onProgress: OnProgress): Promise<Backup> {
  if (!existsSync(path) || !statSync(path).isDirectory()) return path;
  const all = allSeries(path);
  const last = all.at(-1);
  if (last === undefined)
    throw new FileError(
      'FILE_FAILED',
      `${path} is not a file, and has no series: name a file or a folder that mokka-cluster backup wrote`,
    );
  const identities = all.map((series) => series.newestHead()?.identity ?? null);
  if (new Set(identities.filter((identity) => identity !== null)).size <= 1) return last;
  const ranges = await describeRanges(all, onProgress);
  const list = ranges.map((range, at) => `${range}, identity ${identities[at] ?? 'unknown'}`);
  throw badArgument(
    `the series in ${path} have several identities, and the last may be of a cluster that came back empty; nothing was restored: name one series. ${list.join('; ')}`,
  );
}

/**
 * Warns of each series in a folder that may go further than the chosen one. An earlier one does so if
 * increments were added during a whole backup, or if the nodes went back to an older copy of their data.
 */
export function laterEndWarnings(path: string, chosen: Backup): string[] {
  if (!(chosen instanceof Series)) return [];
  const longer = allSeries(path).filter(
    (each) => each.path !== chosen.path && each.lastIndex > chosen.lastIndex,
  );
  const names = seriesNames(path);
  const unfinished = names.slice(names.indexOf(basename(chosen.path)) + 1);
  return [
    ...longer.map(
      (each) => `warning: the earlier series ${each.path} has more entries: compare them by verify`,
    ),
    ...unfinished.map(
      (name) => `warning: ${join(path, name)} has no backup file: its copy may be unfinished`,
    ),
  ].map(escapeControls);
}

/**
 * Raft's index of the entry that --until means.
 *
 * @throws RequestError BAD_ARGUMENT, with the range of each series, if the backup has no such point;
 * FileError
 */
export async function chooseEnd(backup: Backup, until: Until, onProgress: OnProgress): Promise<number> {
  const point = await findPoint(backup, until, onProgress);
  if (point !== null) return point.index;
  const isNumbered = backup instanceof Series && hasSeriesName(resolve(backup.path));
  const ranges = await describeRanges(
    isNumbered ? allSeries(dirname(resolve(backup.path))) : [backup],
    onProgress,
  );
  throw badArgument(
    `${untilInWords(until)} is outside ${pathOf(backup)}; nothing was restored. ${ranges.join('; ')}. ` +
      'For an earlier point, name an earlier series or file: one that begins after a trim may lack the pairs of its first logs. For the last point, leave out --until',
  );
}

async function describeRanges(backups: readonly Backup[], onProgress: OnProgress): Promise<string[]> {
  const ranges: string[] = [];
  for (const each of backups)
    ranges.push(`${pathOf(each)} ${await rangeOf(each, onProgress).then(rangeInWords, unreadable)}`);
  return ranges;
}

function untilInWords(until: Until): string {
  if ('time' in until) return new Date(until.time).toISOString();
  return 'index' in until ? `position ${until.index}` : `log ${until.logNumber}`;
}

function unreadable(error: unknown): string {
  if (error instanceof FileError) return `cannot be read (${error.code})`;
  throw error;
}
