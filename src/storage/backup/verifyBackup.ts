import { setImmediate as nextTurn } from 'node:timers/promises';
import { RESTORE_STEP_BYTES } from '../../limits';
import type { CheckedPairs } from '../PairCheck';
import type { BackupHead } from './BackupHead';
import { BackupReader } from './BackupReader';
import type { OnProgress } from './takeBackup';

/**
 * Reads a whole backup, and checks each entry, the head hash and the checksum.
 *
 * @throws FileError BACKUP_DAMAGED, BACKUP_FOREIGN, FILE_FAILED
 */
export async function verifyBackup(path: string, onProgress: OnProgress): Promise<BackupHead & CheckedPairs> {
  const reader = BackupReader.open(path);
  try {
    let read = 0;
    for (const page of reader.pages(RESTORE_STEP_BYTES)) {
      read += page.length;
      onProgress(read, reader.head.entries);
      // Lets signals and output be handled.
      await nextTurn();
    }
    return { ...reader.head, ...reader.pairs.result };
  } finally {
    reader.close();
  }
}
