import { join } from 'node:path';
import { entryHash, type Entry } from '../../../../src/entry/Entry';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { verifyStore, type VerifyProgress } from '../../../../src/storage/durable/verifyStore';
import { buildLog, empty, logs } from '../../../support/storage/logFixture';
import { OWNER } from '../../../support/storage/owner';
import { temporaryFolder } from '../../../support/temporaryFolder';

const entries = buildLog([empty(1), ...logs(60)]);
const bytesOf = (some: readonly Entry[]): number => some.reduce((sum, { bytes }) => sum + bytes.length, 0);
const headHash = entryHash(buildLog([empty(1), ...logs(60)])[60] ?? { bytes: Buffer.alloc(0) }).toString(
  'hex',
);

let directory: string;
beforeEach(async () => {
  directory = temporaryFolder();
  const store = await DurableLogStore.open({ directory, ...OWNER });
  store.setMembership('voter');
  store.append(entries, 61);
  store.close();
});

test('an untrimmed log is checked from its first entry on', async () => {
  const reported: VerifyProgress[] = [];
  const found = await verifyStore([directory], (progress) => reported.push(progress));
  expect(found).toMatchObject({ entries: 61, logs: 60, headHash, bytes: bytesOf(entries) });
  expect(found.floor.index).toBe(0);
  expect(reported.at(-1)).toEqual({ read: 61, entries: 61, bytes: found.bytes });
});

test('a trimmed log is checked from its floor on, and only the remaining entries are counted', async () => {
  const store = await DurableLogStore.open({ directory, ...OWNER });
  const floor = store.entryAt(41);
  if (floor === null) throw new Error('no entry 41');
  store.trimTo(floor);
  store.close();
  const reported: VerifyProgress[] = [];
  const found = await verifyStore([directory], (progress) => reported.push(progress));
  expect(found).toMatchObject({ entries: 20, logs: 20, headHash, bytes: bytesOf(entries.slice(41)) });
  expect([found.floor.index, found.floor.logNumber]).toEqual([41, 40]);
  expect(reported.at(-1)).toEqual({ read: 20, entries: 20, bytes: found.bytes });
});

test('a path that does not exist is named as such', async () => {
  const missing = join(directory, 'node-O');
  await expect(verifyStore([directory, missing], () => undefined)).rejects.toMatchObject({
    code: 'STORE_FAILED',
    message: `there is no ${missing}: name a directory like data/node-0, an archive, or a file that backup wrote`,
  });
});
