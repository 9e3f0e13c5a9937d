/** Finds the entry that `restore --until` means, and the range in which there is one. */
import { EntryKind, type Entry } from '../entry/Entry';
import { endsRun } from '../entry/run';
import { RESTORE_STEP_BYTES } from '../limits/backups';
import { FileError } from '../shared/errors';
import type { OnProgress } from './BackupSource';
import { RestorePoints, type RestorePoint } from './RestorePoints';
import { Series } from './Series';
import { SeriesReader, type Backup } from './SeriesReader';

/** A log's number, a time in ms since 1970, or Raft's index of an entry. */
export type Until = { readonly logNumber: number } | { readonly time: number } | { readonly index: number };

/** The first and the last point of a backup; both null if it has none. */
export type PointRange = Pick<RestorePoints, 'first' | 'last'>;

/** The points that an `Until` may mean. */
export interface FoundPoints {
  /** The point before the first later log; null if `until` is outside the backup. */
  readonly point: RestorePoint | null;
  /** For a time, the last point that is not later. It follows `point` if a clock was set back. */
  readonly latest: RestorePoint | null;
}

/**
 * Finds the point at which a restore ends. The files up to the point are checked to their ends. Later ones
 * may be damaged: the search for a time reads them only up to the fault.
 *
 * This is a pass of its own. Only the next log shows that a time has passed, and the copies before that log
 * may not fit into memory.
 *
 * @throws FileError
 */
export async function findPoint(backup: Backup, until: Until, onProgress?: OnProgress): Promise<FoundPoints> {
  using reader = new SeriesReader(backup);
  const points = new RestorePoints(reader.head);
  let point: RestorePoint | null | undefined;
  let latest: RestorePoint | null = null;
  let checked: FoundPoints | undefined;
  let lastTime = 0;
  try {
    for await (const { entries, endsFile } of reader.pages(onProgress)) {
      for (const entry of entries) {
        point = step(points, entry, until, point);
        if (entry.index === points.copiesEnd) latest = null;
        if ('time' in until) latest = lastWithin(points, until) ?? latest;
        lastTime = entry.createdAt;
      }
      if (point !== undefined && endsFile) checked = { point, latest };
      if (checked !== undefined && !('time' in until)) break;
    }
  } catch (error) {
    if (checked === undefined || !(error instanceof FileError)) throw error;
  }
  // After the time of its last entry, the cluster may have had logs that the backup lacks.
  return checked ?? { point: 'time' in until && until.time <= lastTime ? latest : null, latest };
}

/** Takes the next entry, and the result so far. A result is undefined while it depends on later entries. */
function step(
  points: RestorePoints,
  entry: Entry,
  until: Until,
  found: RestorePoint | null | undefined,
): RestorePoint | null | undefined {
  const isPast = found === undefined && entry.kind === EntryKind.Log && isAfter(entry, until);
  const point = isPast ? lastWithin(points, until) : found;
  points.add(entry);
  if (point !== undefined) return entry.index === points.copiesEnd ? lastWithin(points, until) : point;
  if ('time' in until) return undefined;
  if ('logNumber' in until) return points.last?.logNumber === until.logNumber ? points.last : undefined;
  if (entry.index < until.index) return undefined;
  return entry.index === until.index && endsRun(entry) && points.hasAllPairs ? points.at(entry) : null;
}

function lastWithin({ last }: RestorePoints, until: Until): RestorePoint | null {
  return last === null || isAfter(last, until) ? null : last;
}

function isAfter(point: RestorePoint, until: Until): boolean {
  if ('time' in until) return point.createdAt > until.time;
  return 'index' in until ? point.index > until.index : point.logNumber > until.logNumber;
}

/** The points of a backup, up to its first gap. It skips the files between the two ends. @throws FileError */
export async function rangeOf(backup: Backup, onProgress?: OnProgress): Promise<PointRange> {
  using reader = new SeriesReader(backup);
  const last = backup instanceof Series ? lastLogOfIncrements(backup) : undefined;
  const points = new RestorePoints(reader.head);
  for await (const { entries, endsFile } of reader.pages(onProgress)) {
    for (const entry of entries) points.add(entry);
    if (endsFile && (last === undefined || points.first !== null)) break;
  }
  return { first: points.first, last: last ?? points.last };
}

function lastLogOfIncrements(series: Series): Entry | undefined {
  const file = series.chain.slice(1).findLast((each) => series.headOf(each).logs > 0);
  if (file === undefined) return undefined;
  using reader = series.open(file);
  let last: Entry | undefined;
  for (const page of reader.pages(RESTORE_STEP_BYTES))
    last = page.findLast(({ kind }) => kind === EntryKind.Log) ?? last;
  return last;
}
