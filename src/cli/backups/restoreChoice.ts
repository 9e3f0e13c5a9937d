/** Chooses a file or a series, and a point in it, by the arguments of `restore`. */
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { FileError } from '../../shared/errors';
import type { OnProgress } from '../../backup/BackupSource';
import { continuesRestore } from '../../backup/continuesRestore';
import { findPoint, rangeOf, type Until } from '../../backup/findPoint';
import type { RestoredBackup } from '../../backup/restoreBackup';
import type { RestorePoint } from '../../backup/RestorePoints';
import { allSeries, hasSeriesName, Series } from '../../backup/Series';
import { pathOf, type Backup } from '../../backup/SeriesReader';
import { escapeControls } from '../../text/escapeControls';
import { wholeNumber } from '../../prompt/commands/wholeNumber';
import { lastIndexOrTime, severalMeanings } from '../shell/indexOrTime';
import { badArgument } from '../../shared/requestErrors';
import { pointInWords, rangeInWords, unfinishedWarnings } from './backupOutput';

/** Begins an --until that names any entry, such as a trim, by Raft's index. */
const POSITION = 'position:';

/** @throws RequestError BAD_ARGUMENT */
export function parseUntil(text: string, args: readonly string[]): Until {
  const index = text.startsWith(POSITION) ? wholeNumber(text.slice(POSITION.length)) : null;
  if (index !== null) return { index };
  const value = lastIndexOrTime('--until', text, ['restore', ...args]);
  return typeof value === 'number' ? { logNumber: value } : { time: value.getTime() };
}

/** The --until with which another restore ends at the same entry, however the series grows. */
export function untilOf({ index, logNumber, isAtLog }: RestoredBackup['end']): string {
  return isAtLog && logNumber > 0 ? String(logNumber) : `${POSITION}${index}`;
}

/**
 * The file or series at a path, or the last series of a folder.
 *
 * @throws RequestError BAD_ARGUMENT if the last may be of a cluster that came back empty; FileError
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
  const own = identities.findLast((identity) => identity !== null);
  const others = all.filter((_, at) => identities[at] !== null && identities[at] !== own);
  if (others.length === 0 || (await continuesRestore(last, others, onProgress))) return last;
  const ranges = await describeRanges(all, onProgress);
  const list = ranges.map((range, at) => `${range}, identity ${identities[at] ?? 'unknown'}`);
  throw badArgument(
    `the series in ${path} have several identities, and the last continues no earlier one: its cluster may have come back empty; nothing was restored: name one series. ${list.join('; ')}`,
  );
}

/**
 * Warns of each series in a folder that may go further than the chosen one. An earlier one does so if
 * increments were added during a whole backup, or if the nodes went back to an older copy of their data.
 */
export function laterEndWarnings(path: string, chosen: Backup): string[] {
  if (!(chosen instanceof Series)) return [];
  const longer = allSeries(path).filter(
    (each) => each.lastIndex > chosen.lastIndex && each.path !== chosen.path,
  );
  return [
    ...longer.map((each) =>
      escapeControls(`warning: the earlier series ${each.path} has more entries: compare them by verify`),
    ),
    ...unfinishedWarnings(path, chosen),
  ];
}

/** The choice of a point. `path` is the user's, from which `backup` was chosen. */
interface EndChoice {
  readonly path: string;
  readonly backup: Backup;
  readonly until: Until;
  /** The arguments that restore a backup until a point. */
  readonly callOf: (until: string, path: string) => readonly string[];
  readonly onProgress: OnProgress;
}

/**
 * Raft's index of the entry that --until means.
 *
 * @throws RequestError BAD_ARGUMENT if the backup has no such point, or a time has several; FileError
 */
export async function chooseEnd(choice: EndChoice): Promise<number> {
  const { backup, until, callOf, onProgress } = choice;
  const { point, latest } = await findPoint(backup, until, onProgress);
  if (point === null) throw await outside(choice);
  if (!('time' in until)) return point.index;
  const meanings: (readonly [Backup, RestorePoint])[] = [[backup, point]];
  if (latest !== null && latest.logNumber > point.logNumber) meanings.push([backup, latest]);
  const reasons =
    meanings.length > 1 ? ['a log with a later time comes before others, as after a wrong clock'] : [];
  const diverged = await laterPoints(choice, latest ?? point);
  if (diverged.length > 0) reasons.push('an earlier series has logs of that time which the last one lacks');
  if (reasons.length === 0) return point.index;
  throw severalMeanings(
    `${untilInWords(until)} has several meanings: ${reasons.join(', and ')}`,
    [...meanings, ...diverged].map(([each, end]) => [
      `an end with ${pointInWords(end)}`,
      callOf(untilOf({ ...end, isAtLog: true }), pathOf(each)),
    ]),
  );
}

/** The points of the folder's other series that are closer to the time. A bad series has none. */
async function laterPoints(
  { path, backup, until, onProgress }: EndChoice,
  point: RestorePoint,
): Promise<(readonly [Series, RestorePoint])[]> {
  const found = new Map<string, readonly [Series, RestorePoint]>();
  for (const series of backup instanceof Series ? allSeries(path) : []) {
    if (series.path === pathOf(backup) || series.lastIndex <= point.index) continue;
    const { latest } = await findPoint(series, until, onProgress).catch(ifBad(() => ({ latest: null })));
    if (latest !== null && latest.createdAt > point.createdAt)
      found.set(pointInWords(latest), [series, latest]);
  }
  return [...found.values()];
}

/** BAD_ARGUMENT, with the range of each series. */
async function outside({ backup, until, onProgress }: EndChoice): Promise<Error> {
  const isNumbered = backup instanceof Series && hasSeriesName(resolve(backup.path));
  const ranges = await describeRanges(
    isNumbered ? allSeries(dirname(resolve(backup.path))) : [backup],
    onProgress,
  );
  return badArgument(
    `${untilInWords(until)} is outside ${pathOf(backup)}; nothing was restored. ${ranges.join('; ')}. ` +
      'For the last point, leave out --until. For an earlier point, name an earlier series or file: one that begins after a trim may lack the pairs of its first logs',
  );
}

async function describeRanges(backups: readonly Backup[], onProgress: OnProgress): Promise<string[]> {
  const ranges: string[] = [];
  const unreadable = ifBad(({ code }) => `cannot be read (${code})`);
  for (const each of backups)
    ranges.push(`${pathOf(each)} ${await rangeOf(each, onProgress).then(rangeInWords, unreadable)}`);
  return ranges;
}

function untilInWords(until: Until): string {
  if ('time' in until) return new Date(until.time).toISOString();
  return 'index' in until ? `position ${until.index}` : `log ${until.logNumber}`;
}

/** Makes a handler for a FileError, which throws all other errors. */
function ifBad<T>(instead: (error: FileError) => T): (error: unknown) => T {
  return (error) => {
    if (error instanceof FileError) return instead(error);
    throw error;
  };
}
