import { buildEntry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { NAME_BYTES } from '../../../../src/storage/NameList';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { OWNER } from '../../../support/storage/owner';
import { SMALL_STEPS } from '../../../support/storage/openOn';

const LIMITS = {
  JOURNAL_BYTES: 32_768,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 10_000,
  BLOCK_BYTES: 1000,
  ...SMALL_STEPS,
};

function open(disk: CrashingDisk, isNearlyFull: boolean): DurableLogStore {
  const store = DurableLogStore.openOn(disk, OWNER, { release: () => undefined }, LIMITS);
  if (isNearlyFull) jest.spyOn(store.names['store'], 'spareSegments').mockReturnValue(0);
  return store;
}

/** The indexes of the names in the first segment, and that segment's last index. */
function firstNames({ names }: DurableLogStore) {
  const steps = names.ofFile(1);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const { bytes = Buffer.alloc(0), first = 0 } = step.value?.names ?? {};
  const indexes = Array.from(
    { length: bytes.length / NAME_BYTES },
    (_, at) => first + bytes.readUInt32BE(at * NAME_BYTES + 8),
  );
  return { indexes, last: step.value?.last ?? 0 };
}

test.each([false, true])('a start finds the names of a segment (nearly full disk: %s)', (isNearlyFull) => {
  const disk = new CrashingDisk();
  const store = open(disk, isNearlyFull);
  store.setMembership('voter');
  for (let index = 1; index <= 600; index++) {
    const id = { session: String(index).padStart(16, '0'), nonce: index % 2 };
    const header = { index, term: 1, logNumber: index, createdAt: 1 };
    store.append([buildEntry(header, encodePayload({ id, key: 'k', value: 'v' }), store.last)], index);
    disk.endLater();
    store.names.save();
  }
  store.close();
  const { indexes, last } = firstNames(open(disk, isNearlyFull));
  expect(last).toBeGreaterThan(50);
  expect(indexes).toEqual(Array.from({ length: Math.floor(last / 2) }, (_, at) => 2 * at + 2));
  expect(disk.names('names').length === 0).toBe(isNearlyFull);
});
