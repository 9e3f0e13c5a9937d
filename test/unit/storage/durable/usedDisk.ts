import { StartError } from '../../../../src/shared/errors';
import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, empty, KEYS, logs } from '../../../support/storage/logFixture';
import { answersOn, openOn, SMALL_STEPS } from '../../../support/storage/openOn';

/** A store with small files and a past, for tests that change its files. */

export const LIMITS = {
  JOURNAL_BYTES: 6144,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 1500,
  BLOCK_BYTES: 500,
  ...SMALL_STEPS,
};

/**
 * All that the store on this disk answers; null if its data is refused as damaged, with the name of a file.
 */
export function answersOf(disk: CrashingDisk): string | null {
  try {
    return answersOn(disk, LIMITS);
  } catch (error) {
    if (!(error instanceof StartError) || error.code !== 'DATA_DAMAGED') throw error;
    expect(error.message).toContain('/simulated/');
    return null;
  }
}

/**
 * The disk of a voter's store that was closed after many calls, and after `lastCall`. It has closed segments,
 * an open one, and journals in use and used up. Some entries were trimmed, some were replaced, and some are
 * not committed.
 *
 * @param moments takes a copy of the disk after each call
 */
export function usedDisk(
  lastCall: (store: DurableLogStore) => void = () => undefined,
  moments: CrashingDisk[] = [],
): CrashingDisk {
  const disk = new CrashingDisk();
  let store = openOn(disk, LIMITS);
  const call = (work: () => void): void => {
    work();
    moments.push(disk.copy());
  };
  call(() => store.setMembership('voter'));
  for (let round = 1; round <= 26; round++) {
    const specs = round % 3 === 0 ? [empty(round), ...logs(1, round, 150)] : logs(2, round, 70);
    const keyed = specs.map((spec, at) => ({ ...spec, key: KEYS[(round + at) % (KEYS.length - 1)] ?? '' }));
    const last = round % 8 === 0 ? store.entryAt(store.commitIndex) : store.last;
    call(() => store.append(buildLog(keyed, last), last?.index ?? 0));
    if (round % 5 === 0) call(() => store.saveHardState({ term: round, votedFor: 'a'.repeat(130) }));
    if (round === 10) call(() => store.setIdentity('0123456789abcdef'.repeat(2)));
    const floor = round === 13 ? store.entryAt(6) : null;
    if (floor !== null) call(() => store.trimTo(floor));
    if (round % 4 === 0) call(() => disk.endLater());
    if (round !== 15) continue;
    store.close();
    call(() => (store = openOn(disk.restart(), LIMITS)));
  }
  call(() => lastCall(store));
  call(() => disk.endLater());
  call(() => store.close());
  return disk;
}
