import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Entry } from '../../../src/entry/Entry';
import { GENESIS } from '../../../src/entry/LogPoint';
import { DirectoryDisk } from '../../../src/storage/directory/DirectoryDisk';
import { NOTHING_STORED, segmentName } from '../../../src/storage/segments/Segment';
import { Segments } from '../../../src/storage/segments/Segments';
import { STORE_LIMITS } from '../../../src/storage/StoreLimits';
import { runInProcess } from '../../support/processes/runInProcess';
import { buildLog, empty, runSpecs } from '../../support/storage/logFixture';
import { temporaryFolder } from '../../support/temporaryFolder';

const PUT = { term: 1, kv: 'put' } as const;
const BEFORE_RESTART = buildLog([empty(1), PUT, ...runSpecs(2), PUT]);

/** A folder with one closed segment of these entries. The later ones are written after a restart. */
function archiveOf(later: readonly Entry[]): string {
  const [directory, archive] = [temporaryFolder(), temporaryFolder()];
  const limits = { ...STORE_LIMITS, SEGMENT_BYTES: 2000 };
  mkdirSync(join(directory, 'log'));
  let stored = NOTHING_STORED;
  for (const entries of [BEFORE_RESTART, later]) {
    const segments = Segments.open(new DirectoryDisk(directory), stored, GENESIS, limits, null);
    for (const entry of entries) segments.recentKeys.add(entry);
    segments.append(entries);
    segments.sync();
    ({ stored } = segments);
    segments.close();
  }
  copyFileSync(join(directory, 'log', segmentName(1)), join(archive, segmentName(1)));
  return archive;
}

test('an archive whose last file ends inside a transaction is whole', async () => {
  const archive = archiveOf(buildLog(runSpecs(6, 1, 900), BEFORE_RESTART.at(-1)));
  expect(await runInProcess(['verify', archive])).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('archived: logs 1 to 6') as string,
  });
});
