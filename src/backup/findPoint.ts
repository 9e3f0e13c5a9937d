/** Finds the entry that `restore --until` means, and the range in which there is one. */
import { EntryKind, type Entry } from '../entry/Entry';
import { endsRun } from '../entry/run';
import { RESTORE_STEP_BYTES } from '../limits/backups';
import type { OnProgress } from './BackupSource';
import { RestorePoints, type RestorePoint } from './RestorePoints';
import { Series } from './Series';
import { SeriesReader, type Backup } from './SeriesReader';

/** A log's number, a time in ms since 1970, or Raft's index of an entry. */
export type Until = { readonly logNumber: number } | { readonly time: number } | { readonly index: number };

/** The first and the last point of a backup; both null if it has none. */
export type PointRange = Pick<RestorePoints, 'first' | 'last'>;

/**
 * Returns the point at which a restore ends; null if `until` is outside the backup. The files up to the point
 * are checked to their ends. Later ones may be damaged.
 *
 * This is a pass of its own. Only the next log shows that a time has passed, and the copies before that log
 * may not fit into memory.
 *
 * @throws FileError
 */
export function findPoint(
  backup: Backup,
  until: Until,
  onProgress?: OnProgress,
): Promise<RestorePoint | null> {
  return SeriesReader.read(backup, async (reader) => {
    const points = new RestorePoints(reader.head);
    let found: RestorePoint | null | undefined;
    let latestTime = 0;
    for await (const { entries, endsFile } of reader.pages(onProgress)) {
      for (const entry of entries) {
        if (found === undefined && entry.kind === EntryKind.Log && isAfter(entry, until))
          found = lastWithin(points, until);
        points.add(entry);
        if (found === undefined) found = reached(points, entry, until);
        else if (found !== null && found.index < points.copiesEnd) found = lastWithin(points, until);
        latestTime = Math.max(latestTime, entry.createdAt);
      }
      if (found === null || (found !== undefined && endsFile)) return found;
    }
    // After the time of its last entry, the cluster may have had logs that the backup lacks.
    return 'time' in until && until.time <= latestTime ? lastWithin(points, until) : null;
  });
}

/** The result of a search for a number, once this entry is added; undefined if later entries decide. */
function reached(points: RestorePoints, entry: Entry, until: Until): RestorePoint | null | undefined {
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
export function rangeOf(backup: Backup, onProgress?: OnProgress): Promise<PointRange> {
  return SeriesReader.read(backup, async (reader) => {
    const last = backup instanceof Series ? lastLogOfIncrements(backup) : undefined;
    const points = new RestorePoints(reader.head);
    for await (const { entries, endsFile } of reader.pages(onProgress)) {
      for (const entry of entries) points.add(entry);
      if (endsFile && (last === undefined || points.first !== null)) break;
    }
    return { first: points.first, last: last ?? points.last };
  });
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
