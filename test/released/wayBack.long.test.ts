import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { entryHashHex } from '../../src/entry/Entry';
import { DirectoryArchive } from '../../src/storage/archive/DirectoryArchive';
import { STORE_LIMITS } from '../../src/storage/StoreLimits';
import { until } from '../support/until';
import { runToEnd } from '../support/processes/StartedProgram';
import { SteppedDisk } from '../support/storage/SteppedDisk';
import { buildLog, logs } from '../support/storage/logFixture';
import { openOn } from '../support/storage/openOn';
import { workOn } from '../support/storage/searchFixture';
import { RELEASED } from './Release';
import { newFolder } from './samples';

/** A node can go back to the last release with the data that today's release has written. */

const ENTRIES = 240;
const FLOOR = 150;
const VALUE_BYTES = 20_000;
const LIMITS = { ...STORE_LIMITS, SEGMENT_BYTES: 200_000 };
const ARCHIVED_WITHIN_MS = 60_000;

test('the last release verifies a trimmed log with receipts and search indexes, alone and together with its archive', async () => {
  const folder = newFolder();
  const directory = join(folder, 'node-0');
  const archive = join(folder, 'archive');
  mkdirSync(directory);
  const disk = new SteppedDisk(directory);
  const store = openOn(disk, LIMITS, DirectoryArchive.open(archive, 0));
  store.setMembership('voter');
  store.setIdentity('5a'.repeat(16));
  const log = buildLog(logs(ENTRIES, 1, VALUE_BYTES));
  for (const entry of log) {
    store.append([entry], entry.index);
    disk.endLater();
  }
  workOn(store);
  const [floor, last] = [log[FLOOR - 1], log.at(-1)];
  if (floor === undefined || last === undefined) throw new Error('the log is too short');
  store.trimTo(floor);
  await until(ARCHIVED_WITHIN_MS, 'the trimmed files are archived', () => {
    disk.endLater();
    // A file is named by its first entry. The first one that is left may hold trimmed entries, the second one
    // none.
    return parseInt(disk.names('log').sort()[1] ?? '', 10) > FLOOR + 1 ? true : undefined;
  });
  store.close();
  expect(readdirSync(directory)).toEqual(expect.arrayContaining(['receipts', 'search']));

  const verify = (...paths: string[]): ReturnType<typeof runToEnd> =>
    runToEnd([process.execPath, ...RELEASED.mokkaCluster, 'verify', ...paths]);
  const headHash = `head hash ${entryHashHex(last)}\n`;
  const alone = await verify(directory);
  expect(alone).toMatchObject({ status: 0, stderr: '' });
  expect(alone.stdout).toContain(`${ENTRIES - FLOOR} of them logs`);
  expect(alone.stdout).toContain(headHash);
  const together = await verify(directory, archive);
  expect(together).toMatchObject({ status: 0, stderr: '' });
  expect(together.stdout).toContain(`whole: ${ENTRIES} entries`);
  expect(together.stdout).toContain(headHash);
});
