import type { LogPoint } from '../../entry/LogPoint';
import type { CheckedPairs } from '../PairCheck';
import { headOfRange, type BackupHead } from './BackupHead';
import type { OnProgress } from './BackupSource';
import type { PointRange } from './findPoint';
import { SeriesReader, type Backup } from './SeriesReader';

export interface VerifiedBackup extends BackupHead, CheckedPairs {
  readonly range: PointRange;
}

/**
 * Reads a whole backup or series, and checks each entry, head hash, checksum and link.
 *
 * @throws FileError BACKUP_DAMAGED, BACKUP_FOREIGN, FILE_FAILED
 */
export function verifyBackup(backup: Backup, onProgress?: OnProgress): Promise<VerifiedBackup> {
  return SeriesReader.read(backup, async (reader) => {
    const { head } = reader;
    const points = reader.newPoints();
    let end: LogPoint = head.floor;
    for await (const { entries } of reader.pages(onProgress)) {
      for (const entry of entries) points.add(entry);
      end = entries.at(-1) ?? end;
    }
    const range = { first: points.first, last: points.last };
    return { ...headOfRange(head, head.floor, end), ...reader.pairs, range };
  });
}
