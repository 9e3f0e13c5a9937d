import { EntryKind, entryTrim } from '../entry/Entry';
import type { LogPoint } from '../entry/LogPoint';
import type { CheckedPairs } from '../storage/PairCheck';
import { headOfRange, type BackupHead } from './BackupHead';
import type { OnProgress } from './BackupSource';
import type { PointRange } from './findPoint';
import { RestorePoints, type RestorePoint } from './RestorePoints';
import { SeriesReader, type Backup } from './SeriesReader';

/** A trim that a restore can undo. */
export interface UndoableTrim {
  /** The number of the last log that it removes. */
  readonly trimsTo: number;
  readonly createdAt: number;
  /** The last point before it. */
  readonly before: RestorePoint;
}

export interface VerifiedBackup extends BackupHead, CheckedPairs {
  readonly range: PointRange;
  readonly lastTrim: UndoableTrim | null;
}

/**
 * Reads a whole backup or series, and checks each entry, head hash, checksum and link.
 *
 * @throws FileError BACKUP_DAMAGED, BACKUP_FOREIGN, FILE_FAILED
 */
export async function verifyBackup(backup: Backup, onProgress?: OnProgress): Promise<VerifiedBackup> {
  using reader = new SeriesReader(backup);
  const { head } = reader;
  const points = new RestorePoints(head);
  let end: LogPoint = head.floor;
  let lastTrim: UndoableTrim | null = null;
  for await (const { entries } of reader.pages(onProgress)) {
    for (const entry of entries) {
      points.add(entry);
      if (entry.kind === EntryKind.Trim && points.last !== null && points.last.index < entry.index) {
        const trimsTo = entryTrim(entry).floor.logNumber;
        if (trimsTo > (lastTrim?.trimsTo ?? head.floor.logNumber))
          lastTrim = { trimsTo, createdAt: entry.createdAt, before: points.last };
      }
    }
    end = entries.at(-1) ?? end;
  }
  const range = { first: points.first, last: points.last };
  return { ...headOfRange(head, head.floor, end), ...reader.pairs, range, lastTrim };
}
