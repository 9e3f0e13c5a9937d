import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Entry } from '../../src/entry/Entry';
import { GENESIS } from '../../src/entry/LogPoint';
import { restoreBackup } from '../../src/storage/backup/restoreBackup';
import { takeBackup } from '../../src/storage/backup/takeBackup';
import { DirectoryDisk } from '../../src/storage/directory/DirectoryDisk';
import { NOTHING_STORED, segmentName } from '../../src/storage/segments/Segment';
import { Segments } from '../../src/storage/segments/Segments';
import { STORE_LIMITS } from '../../src/storage/StoreLimits';
import { runInProcess } from '../support/processes/runInProcess';
import { runToEnd } from '../support/processes/StartedProgram';
import { headOf, sourceOf } from '../support/storage/backupFixture';
import { buildLog, empty, runSpecs } from '../support/storage/logFixture';
import { OWNER } from '../support/storage/owner';
import { temporaryFolder } from '../support/temporaryFolder';
import { unpackRelease } from './Release';

/** Markers, segments and backups with transactions, in today's code and in release 0.5.0. */

const RELEASED = unpackRelease('0.5.0');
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

test('release 0.5.0 refuses a backup, a directory and an archive with transactions, and names 0.6.0', async () => {
  const folder = temporaryFolder();
  const [file, directory] = [join(folder, 'backup'), join(folder, 'node-0')];
  const head = () =>
    Promise.resolve({ ...headOf(BEFORE_RESTART), hasPairs: true, hasTransactions: true } as const);
  await takeBackup({ ...sourceOf(BEFORE_RESTART), head }, file);
  await restoreBackup({ file, directory, owner: OWNER, sameCluster: true });
  const archive = archiveOf(
    buildLog(
      [PUT, PUT].map((put) => ({ ...put, valueBytes: 2000 })),
      BEFORE_RESTART.at(-1),
    ),
  );
  const env = { INDEX: '0', DATA_DIR: temporaryFolder() };
  for (const words of [['restore', file], ...[file, directory, archive].map((path) => ['verify', path])]) {
    const { stderr } = await runToEnd([process.execPath, ...RELEASED.mokkaCluster, ...words], { env });
    expect(stderr).toMatch(/_FOREIGN: .* a later version .* run version 0\.6\.0/);
  }
  for (const path of [file, directory, archive])
    expect(await runInProcess(['verify', path])).toMatchObject({ status: 0 });
});

test('an archive whose last file ends inside a transaction is whole', async () => {
  const archive = archiveOf(buildLog(runSpecs(6, 1, 900), BEFORE_RESTART.at(-1)));
  expect(await runInProcess(['verify', archive])).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('archived: logs 1 to 6') as string,
  });
});
