import { join } from 'node:path';
import { StartError } from '../../shared/errors';
import { MARKER_NAME, readStoreOwner } from '../directory/MarkerFile';
import { type StoreDisk, readContent } from '../StoreDisk';
import { damagedEarlier } from '../storeErrors';
import { EARLIER_JOURNAL_NAME, holdsAppends } from './EarlierJournal';
import { LMDB_NAME } from './EarlierLog';
import { parseEarlierMarker, type EarlierMarker } from './EarlierMarker';
import { decodeEarlierState } from './EarlierState';
import { LmdbFile } from './LmdbFile';

/**
 * The marker of the store of format 3 or 4 that a directory holds; null when it holds none.
 *
 * @throws StartError DATA_DAMAGED when the directory has the log of such a store, but no readable marker.
 */
export function findEarlierStore(disk: StoreDisk): EarlierMarker | null {
  const path = join(disk.place, MARKER_NAME);
  const text = readContent(disk, MARKER_NAME)?.toString();
  if (text === undefined) {
    if (holdsLog(disk)) throw damagedEarlier(path, `is missing, but ${LMDB_NAME} holds a log`);
    if (holdsAppends(disk))
      throw damagedEarlier(path, `is missing, but ${EARLIER_JOURNAL_NAME} holds entries`);
    return null;
  }
  const marker = parseEarlierMarker(text);
  if (marker === null && disk.names('').includes(LMDB_NAME)) checkCurrentMarker(disk, path);
  return marker;
}

/**
 * Checks that the marker is one of this version. The directory may be converted already, with its earlier
 * files not moved away yet.
 */
function checkCurrentMarker(disk: StoreDisk, path: string): void {
  try {
    readStoreOwner(disk);
  } catch (error) {
    if (!(error instanceof StartError) || error.code !== 'DATA_DAMAGED') throw error;
    throw damagedEarlier(path, 'is not a marker that this program wrote', error);
  }
}

/**
 * Whether LMDB's file may have entries or a vote. A node that never met the other members has saved no term.
 * In format 4 it may have a state with term 0, which was written just before the marker.
 */
function holdsLog(disk: StoreDisk): boolean {
  const file = disk.open(LMDB_NAME);
  if (file === null) return false;
  try {
    const state = file.size === 0 ? null : new LmdbFile(file).value('state');
    return state !== null && decodeEarlierState(4, state)?.hardState.term !== 0;
  } finally {
    file.close();
  }
}
