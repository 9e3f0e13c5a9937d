import fs, { copyFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { seriesOutput } from '../../../../src/cli/backups/backupOutput';
import { laterEndWarnings } from '../../../../src/cli/backups/restoreChoice';
import { BACKUP_SYNC_BYTES, RESTORE_STEP_BYTES, VALUE_BYTES_MAX } from '../../../../src/limits';
import { findPoint, rangeOf } from '../../../../src/storage/backup/findPoint';
import { allSeries, Series } from '../../../../src/storage/backup/Series';
import { verifyBackup } from '../../../../src/storage/backup/verifyBackup';
import { MARKER_NAME } from '../../../../src/storage/directory/MarkerFile';
import { indexName } from '../../../../src/storage/indexName';
import { runInProcess } from '../../../support/processes/runInProcess';
import { GrowingLog } from '../../../support/storage/GrowingLog';
import { empty, logs } from '../../../support/storage/logFixture';
import { temporaryFolder } from '../../../support/temporaryFolder';

let log: GrowingLog;
beforeEach(() => (log = new GrowingLog()));
afterEach(() => jest.restoreAllMocks());

const lastSeries = () => allSeries(log.folder).at(-1) ?? '';

function denyAccess(): never {
  throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
}

test('a gap of one entry before the first log is reported with a position, and the next run closes it', async () => {
  await log.backUp();
  await log.add(logs(1)).backUp();
  await log.add(logs(1)).backUp();
  rmSync(log.file(1));
  await expect(verifyBackup(lastSeries())).rejects.toThrow(/positions 2 to 2.* --until position:1$/);
  await log.backUp();
  expect(await verifyBackup(lastSeries())).toMatchObject({ entries: 3 });
});

test('the chain of a series skips a file whose entries an earlier one has', () => {
  const folder = temporaryFolder();
  for (const range of ['1-4', '5-9', '6-7', '10-11']) {
    const name = range.replace(/\d+/g, (index) => indexName(Number(index)));
    writeFileSync(join(folder, `${name}-${'0'.repeat(16)}.${range === '1-4' ? 'backup' : 'increment'}`), '');
  }
  expect(Series.at(folder)?.chain.map(({ last }) => last)).toEqual([4, 9, 11]);
});

test('series 1000000 is continued, although series 999999 follows it in the alphabet', async () => {
  fs.renameSync((await log.backUp()).series, join(log.folder, '999999'));
  await log.backUp(true);
  expect(await log.backUp()).toMatchObject({ series: join(log.folder, '1000000') });
});

test('a last file of another cluster begins a new series, and does not make the folder foreign', async () => {
  const { series } = await log.backUp();
  const other = Object.assign(new GrowingLog(), { clusterId: 'ee'.repeat(32) });
  await other.backUp();
  await other.add(logs(1)).backUp();
  copyFileSync(other.file(1), join(series, basename(other.file(1))));
  expect(await log.backUp()).toMatchObject({ newSeries: 'damaged' });
});

describe('a run fails, and adds nothing,', () => {
  beforeEach(() => log.backUp());

  async function expectFailure(cause: string): Promise<void> {
    await expect(log.add(logs(1)).backUp()).rejects.toThrow(cause);
    expect(readdirSync(log.folder)).toEqual(['000001']);
    expect(readdirSync(join(log.folder, '000001'))).toHaveLength(1);
  }

  test('if it may not read its series', async () => {
    jest.spyOn(fs, 'openSync').mockImplementationOnce(denyAccess);
    await expectFailure('permission denied');
  });

  test('if it may not move its file into the series', async () => {
    const { renameSync } = fs;
    jest.spyOn(fs, 'renameSync').mockImplementationOnce(renameSync).mockImplementationOnce(denyAccess);
    await expectFailure('permission denied');
  });

  test('if only the first of two syncs in the background fails', async () => {
    jest.spyOn(fs, 'fdatasync').mockImplementationOnce((_, done) => done(new Error('EIO')));
    log.add(logs((3 * BACKUP_SYNC_BYTES) / VALUE_BYTES_MAX, 1, VALUE_BYTES_MAX));
    await expectFailure('EIO');
  });
});

test('an early point of a long file is refused if the file’s checksum is wrong', async () => {
  await log.add(logs(6, 1, RESTORE_STEP_BYTES / 2)).backUp();
  const bytes = readFileSync(log.file(0));
  writeFileSync(log.file(0), bytes.fill(0, bytes.length - 8));
  await expect(findPoint(lastSeries(), { logNumber: 1 })).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' });
});

test('a position that was trimmed before a series began is no point of it', async () => {
  await log.add(logs(4)).trim(3).backUp();
  expect(await findPoint(lastSeries(), { index: 3 })).toBeNull();
});

test('the last log of a trimmed series without pairs has its point before the trim', async () => {
  await log.add(logs(4)).trim(3).backUp();
  expect((await rangeOf(lastSeries())).last).toMatchObject({ index: 5 });
});

test('the range of a series whose last increment has no log ends in the increment before', async () => {
  for (const specs of [logs(1), logs(2), [empty(2)]]) await log.add(specs).backUp();
  expect(await rangeOf(lastSeries())).toMatchObject({ first: { logNumber: 1 }, last: { logNumber: 3 } });
});

test('a restore does not warn of an earlier series with the same end', async () => {
  await log.backUp();
  await log.backUp(true);
  expect(laterEndWarnings(log.folder, lastSeries())).toEqual([]);
});

test('the command that a restore prints quotes a path with a space', async () => {
  const { series } = await new GrowingLog(join(temporaryFolder(), 'my backups')).add(logs(1)).backUp();
  const env = { INDEX: '0', DATA_DIR: join(temporaryFolder(), 'data') };
  expect((await runInProcess(['restore', series], { env })).stdout).toContain(`--until 1 '${series}'`);
});

test('a damaged data directory fails verify, although it contains a whole series', async () => {
  await log.backUp();
  writeFileSync(join(log.folder, MARKER_NAME), 'damaged');
  expect(await runInProcess(['verify', log.folder])).toMatchObject({ status: 1 });
});

test('a run names its new logs, and advises to keep the old series only after a trim', async () => {
  const printed = async (full: boolean) => seriesOutput(await log.backUp(full)).lines?.join('\n');
  await log.add(logs(2)).backUp();
  log.add(logs(3));
  expect(await printed(false)).toContain('3 of them logs (3 to 5)');
  expect(await printed(true)).not.toContain('keep the series before');
  log.trim(3);
  expect(await printed(true)).toContain('keep the series before');
});
