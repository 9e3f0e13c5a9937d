import fs, { copyFileSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { seriesOutput } from '../../../src/cli/backups/backupOutput';
import { laterEndWarnings } from '../../../src/cli/backups/restoreChoice';
import { readConfig } from '../../../src/config/ClusterConfig';
import { foundersOf } from '../../../src/config/members/clusterFingerprint';
import { buildEntry } from '../../../src/entry/Entry';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { RESTORE_STEP_BYTES } from '../../../src/limits/backups';
import { BACKUP_LEFTOVER_MS } from '../../../src/backup/partialFolder';
import { BACKUP_SYNC_BYTES } from '../../../src/backup/BackupWriter';
import { findPoint, rangeOf } from '../../../src/backup/findPoint';
import { restoreBackup } from '../../../src/backup/restoreBackup';
import { allSeries, Series } from '../../../src/backup/Series';
import { takeBackup } from '../../../src/backup/takeBackup';
import { verifyBackup } from '../../../src/backup/verifyBackup';
import { MARKER_NAME } from '../../../src/storage/directory/MarkerFile';
import { indexName } from '../../../src/storage/indexName';
import { runInProcess } from '../../support/processes/runInProcess';
import { pointOf } from '../../support/storage/backupFixture';
import { GrowingLog, timeAt } from '../../support/storage/GrowingLog';
import { buildLog, empty, logs } from '../../support/storage/logFixture';
import { OWNER } from '../../support/storage/owner';
import { temporaryFolder } from '../../support/temporaryFolder';

let log: GrowingLog;
beforeEach(() => (log = new GrowingLog()));
afterEach(() => jest.restoreAllMocks());

const lastSeries = () => allSeries(log.folder).at(-1) ?? '';
const newNode = () => ({ INDEX: '0', DATA_DIR: join(temporaryFolder(), 'data') });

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

test('a folder of another fingerprint is refused, although its last series is unreadable', async () => {
  await log.backUp();
  fs.truncateSync((await log.backUp(true)).made ?? '');
  log.clusterId = 'ee'.repeat(32);
  await expect(log.backUp()).rejects.toMatchObject({ code: 'BACKUP_FOREIGN' });
});

test('a full backup of a trimmed log without pairs adds nothing to the old series', async () => {
  await log.add(logs(3)).backUp();
  await log.trim(3).backUp(true);
  expect(allSeries(log.folder).map(({ files }) => files.length)).toEqual([1, 1]);
});

test('a series and its folder are open only to their owner', async () => {
  const { series } = await log.backUp();
  expect([log.folder, series].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o700]);
});

test.each<[string, () => Promise<string | null>]>([
  ['an increment', async () => (await log.add(logs(1)).backUp()).made],
  ['a single file', () => takeBackup(log, join(log.folder, 'file')).then(() => join(log.folder, 'file'))],
])('the last sync for %s is that of the folder which has its name', async (_, backUp) => {
  await log.backUp();
  let synced = 0;
  jest.spyOn(fs, 'fsyncSync').mockImplementation((file) => (synced = fs.fstatSync(file).ino));
  const made = (await backUp()) ?? '';
  expect(synced).toBe(statSync(dirname(made)).ino);
});

describe('an old leftover', () => {
  let leftover: string;
  beforeEach(async () => {
    await log.backUp();
    leftover = join(log.folder, `partial-${'0'.repeat(16)}`);
    fs.mkdirSync(leftover);
    const old = new Date(Date.now() - 2 * BACKUP_LEFTOVER_MS);
    fs.utimesSync(leftover, old, old);
  });

  test('loses its name before its files, so that a suspended run cannot make a series of it', async () => {
    const remove = jest.spyOn(fs, 'rmSync').mockImplementation(denyAccess);
    await log.backUp();
    expect(remove).toHaveBeenCalledTimes(1);
    expect(fs.existsSync(leftover)).toBe(false);
  });

  test('is kept if a user has added to its name', async () => {
    fs.renameSync(leftover, `${leftover}.kept`);
    await log.backUp();
    expect(fs.existsSync(`${leftover}.kept`)).toBe(true);
  });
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

test('two files with the same range and different entries fail the check of their series', async () => {
  const other = new GrowingLog();
  for (const [each, term] of [
    [log, 1],
    [other, 2],
  ] as const) {
    await each.backUp();
    await each.add(logs(2, term)).backUp();
  }
  copyFileSync(other.file(1), join(dirname(log.file(0)), basename(other.file(1))));
  await expect(verifyBackup(lastSeries())).rejects.toThrow('differs from the earlier files at position 3');
});

test('a file whose name has another hash fails the check of its series', async () => {
  await log.backUp();
  fs.renameSync(log.file(0), log.file(0).replace(/\w{16}\.backup$/, `${'0'.repeat(16)}.backup`));
  await expect(verifyBackup(lastSeries())).rejects.toThrow('its header does not match its name');
});

test('a time after the last entry is no point, although an earlier entry is dated later', async () => {
  const time = Date.parse(timeAt(100));
  log.entries.push(
    buildEntry({ index: 2, term: 2, logNumber: 0, createdAt: time }, null, pointOf(log.entries, 1)),
  );
  await log.add(logs(2, 2)).backUp();
  expect(await findPoint(lastSeries(), { time })).toMatchObject({ point: null });
});

test('a restore carries out a trim that follows the one with which its series began', async () => {
  const { floor } = log.add(logs(5)).trim(3);
  await Object.assign(log.trim(5), { floor }).backUp();
  const options = { directory: temporaryFolder(), owner: OWNER, sameCluster: false };
  expect(await restoreBackup({ file: lastSeries(), ...options })).toMatchObject({ floor: { index: 5 } });
});

test('the search for the range of a series closes each file that it opens', async () => {
  await log.backUp();
  const { series } = await log.add(logs(1)).backUp();
  const [open, close] = [jest.spyOn(fs, 'openSync'), jest.spyOn(fs, 'closeSync')];
  await rangeOf(Series.at(series) ?? series);
  expect(open).toHaveBeenCalled();
  expect(close).toHaveBeenCalledTimes(open.mock.calls.length);
});

test('a position that was trimmed before a series began is no point of it', async () => {
  await log.add(logs(4)).trim(3).backUp();
  expect(await findPoint(lastSeries(), { index: 3 })).toMatchObject({ point: null });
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
  expect((await runInProcess(['restore', series], { env: newNode() })).stdout).toContain(
    `--until 1 '${series}'`,
  );
});

test('the command that a restore prints has the whole path of a relative one', async () => {
  const { series } = await log.add(logs(1)).backUp();
  const { stdout } = await runInProcess(['restore', relative('.', series)], { env: newNode() });
  expect(stdout).toContain(`--until 1 ${series}`);
});

test('a restore until a point of the node’s own cluster needs --same-cluster', async () => {
  const env = newNode();
  log.clusterId = foundersOf(readConfig(env)).fingerprint;
  await log.add(logs(1)).backUp();
  expect((await runInProcess(['restore', '--until', '1', log.folder], { env })).stderr).toMatch(
    /^SAME_CLUSTER/,
  );
});

test('a restore of a folder is refused, although its last two series have the same identity', async () => {
  await log.backUp();
  Object.assign(log, { identity: 'ee'.repeat(16), entries: buildLog([empty(2)]) });
  await log.backUp();
  await log.backUp(true);
  expect((await runInProcess(['restore', log.folder], { env: newNode() })).stderr).toContain(
    'several identities',
  );
});

test('verify of a file that it may not read does not blame a folder', async () => {
  await log.backUp();
  jest.spyOn(fs, 'openSync').mockImplementation((path) => {
    throw Object.assign(new Error('permission denied'), { code: 'EACCES', path });
  });
  expect((await runInProcess(['verify', log.file(0)])).stderr).toMatch(/permission denied$/);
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
