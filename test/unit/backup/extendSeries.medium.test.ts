import fs, {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, matchesGlob } from 'node:path';
import type { Entry } from '../../../src/entry/Entry';
import { MalformedEntryError } from '../../../src/shared/errors';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { BACKUP_LEFTOVER_MS } from '../../../src/backup/partialFolder';
import { BACKUP_SYNC_BYTES } from '../../../src/backup/BackupWriter';
import { BACKUP_TRIES_MAX, takeBackup } from '../../../src/backup/takeBackup';
import type { BackupSource } from '../../../src/backup/BackupSource';
import { extendSeries } from '../../../src/backup/extendSeries';
import { allSeries } from '../../../src/backup/Series';
import { verifyBackup } from '../../../src/backup/verifyBackup';
import { headOf, readAll } from '../../support/storage/backupFixture';
import { textOf } from '../../support/pages';
import { GrowingLog } from '../../support/storage/GrowingLog';
import { buildLog, logs } from '../../support/storage/logFixture';

let log: GrowingLog;
/** The series has the entries 1 to 4, and 5 to 7. */
beforeEach(async () => {
  log = new GrowingLog();
  await log.add(logs(3)).backUp();
  await log.add(logs(3)).backUp();
});
afterEach(() => jest.restoreAllMocks());

async function expectUpToDate(): Promise<void> {
  const { headHash } = await verifyBackup(allSeries(log.folder).at(-1) ?? '');
  expect(headHash).toBe(headOf(log.entries).headHash);
}

/** Runs `work` during the next backup, before its first read. */
function meanwhile(work: () => unknown): void {
  log.onRead = () => {
    log.onRead = () => undefined;
    return work();
  };
}

/** Changes the number of logs in an increment's header. The file's name does not cover it. */
function miscount(file: string): void {
  const lastByteOfLogs = 29;
  writeFileSync(file, readFileSync(file).fill(2, lastByteOfLogs, lastByteOfLogs + 1));
}

test('a series begins with an ordinary backup, and each run adds one file of the new entries', async () => {
  expect(readAll(log.file(0)).pages.flat()).toEqual(log.entries.slice(0, 4));
  const added = await log.add(logs(2)).backUp();
  expect(added).toMatchObject({ newSeries: null, made: log.file(2), head: { entries: 2, logs: 2 } });
  expect(basename(log.file(2))).toMatch(RegExp(`^0+8-0+9-${added.head.headHash.slice(0, 16)}.increment$`));
  expect(readdirSync(log.folder)).toEqual(['000001']);
  await expectUpToDate();
});

test('a run without new entries writes nothing', async () => {
  const before = readdirSync(log.folder, { recursive: true, encoding: 'utf8' });
  expect(await log.backUp()).toMatchObject({ made: null, newSeries: null, head: { entries: 0 } });
  expect(readdirSync(log.folder, { recursive: true, encoding: 'utf8' })).toEqual(before);
});

test('a run opens only the first and the last file of its series', async () => {
  for (let run = 0; run < 3; run++) await log.add(logs(1)).backUp();
  const open = jest.spyOn(fs, 'openSync');
  await log.backUp();
  expect(open.mock.calls.map(([path]) => path)).toEqual([log.file(0), log.file(4)]);
});

test.each<[string, string, () => unknown]>([
  ['another identity', 'restored', () => (log.identity = 'ee'.repeat(16))],
  ['a trim past its end', 'trimmed', () => log.add(logs(2)).trim(8)],
  ['a cut last file', 'damaged', () => truncateSync(log.file(1), statSync(log.file(1)).size - 1)],
  ['a cut first file', 'damaged', () => truncateSync(log.file(0), 300)],
  ['a missing first file', 'damaged', () => rmSync(log.file(0))],
  ['a shorter log', 'diverged', () => log.entries.pop()],
  ['another last entry', 'diverged', () => log.entries.pop() && log.add(logs(1, 2))],
  ['a longer log that differs', 'diverged', () => log.entries.pop() && log.add(logs(3, 2))],
  ['a trim to another last entry', 'diverged', () => log.entries.pop() && log.add(logs(3, 2)).trim(7)],
  ['a wrong count in the last header', 'damaged', () => miscount(log.file(1))],
  ['a wrong count in the last header, and a log', 'damaged', () => miscount(log.add(logs(1)).file(1))],
  [
    'a trim of the entries of a missing file',
    'damaged',
    () =>
      log
        .trim(6)
        .backUp()
        .then(() => rmSync(log.file(1))),
  ],
])('after %s a new series begins, as %s', async (_, newSeries, change) => {
  await change();
  expect(await log.backUp()).toMatchObject({ newSeries, series: join(log.folder, '000002') });
  expect(await log.add(logs(1, 2)).backUp()).toMatchObject({ newSeries: null });
  await expectUpToDate();
});

test.each<[string, (page: readonly Entry[]) => readonly Entry[]]>([
  ['damaged', (page) => page.map((entry) => ({ ...entry, bytes: Buffer.alloc(entry.bytes.length) }))],
  ['no', () => []],
])('a series continues from a second node, if the first one sends %s entries', async (_, spoil) => {
  const source: BackupSource = {
    head: (withReceipts) => log.head(withReceipts),
    read: async (from, { check }) => {
      const page = await log.read(from);
      return typeof check?.(spoil(page)) === 'string' ? page : spoil(page);
    },
  };
  log.add(logs(2));
  expect(await extendSeries({ source, folder: log.folder })).toMatchObject({ newSeries: null });
  await expectUpToDate();
});

test('a series continues if the first page is malformed once', async () => {
  meanwhile(() => Promise.reject(new MalformedEntryError('cut')));
  expect(await log.add(logs(2)).backUp()).toMatchObject({ newSeries: null });
  await expectUpToDate();
});

test('a series continues after a trim exactly to its end', async () => {
  expect(await log.trim(7).backUp()).toMatchObject({ newSeries: null });
  await expectUpToDate();
});

test('a full backup begins a series above every number in use', async () => {
  mkdirSync(join(log.folder, '000009'));
  expect(await log.backUp()).toMatchObject({ series: join(log.folder, '000001') });
  expect(await log.backUp(true)).toMatchObject({ newSeries: 'full', series: join(log.folder, '000010') });
});

test('a full backup of a trimmed log with pairs first continues the old series', async () => {
  await log
    .add([{ term: 1, kv: 'put' }, ...logs(2)])
    .trim(3)
    .backUp(true);
  expect(allSeries(log.folder).map(({ files }) => files.at(-1)?.last)).toEqual([11, 11]);
});

test('a full backup of a log with pairs reports why it could not continue the old series', async () => {
  log.add([{ term: 1, kv: 'put' }, ...logs(2)]).trim(9);
  expect(await log.backUp(true)).toMatchObject({ newSeries: 'trimmed' });
});

test('a series after a very high number is found again', async () => {
  mkdirSync(join(log.folder, '9'.repeat(20)));
  const { series } = await log.backUp(true);
  expect(await log.backUp()).toMatchObject({ series });
});

test('no file is written whose head miscounts its logs', async () => {
  log.head = () => Promise.resolve({ ...headOf(log.entries), logs: 1 });
  await expect(log.backUp(true)).rejects.toThrow('is not the one that it named');
});

test('the next run closes a gap in its series', async () => {
  await log.add(logs(1)).backUp();
  rmSync(log.file(1));
  expect(await log.backUp()).toMatchObject({ newSeries: null, head: { entries: 4 } });
  await expectUpToDate();
});

test.each([false, true])('a folder of another fingerprint is refused (full: %s)', async (full) => {
  log.clusterId = 'dd'.repeat(32);
  await expect(log.backUp(full)).rejects.toMatchObject({ code: 'BACKUP_FOREIGN' });
  rmSync(log.file(0));
  await expect(log.backUp(full)).rejects.toMatchObject({ code: 'BACKUP_FOREIGN' });
  expect(readdirSync(log.folder)).toEqual(['000001']);
});

test.each(['000001', 'renamed'])('the series %s is refused as the folder of series', async (name) => {
  renameSync(dirname(log.file(0)), join(log.folder, name));
  await expect(new GrowingLog(join(log.folder, name)).backUp()).rejects.toThrow('is a single series');
});

test.each([false, true])('a node without an identity is refused (full: %s)', async (full) => {
  log.identity = null;
  await expect(log.backUp(full)).rejects.toMatchObject({ code: 'NO_LEADER' });
});

describe('two runs at once', () => {
  test('leave a valid series whose files overlap', async () => {
    meanwhile(() => log.add(logs(2)).backUp());
    await log.add(logs(2)).backUp();
    expect(allSeries(log.folder)[0]?.files.slice(2)).toMatchObject([
      { first: 8, last: 9 },
      { first: 8, last: 11 },
    ]);
    expect(await log.add(logs(1)).backUp()).toMatchObject({ head: { entries: 1 } });
    await expectUpToDate();
  });

  test('do not rewrite a file of the same entries', async () => {
    let inode = 0;
    meanwhile(async () => (inode = statSync((await log.backUp()).made ?? '').ino));
    await log.add(logs(2)).backUp();
    expect(statSync(log.file(-1)).ino).toBe(inode);
  });

  test('begin only one series, which has the entries of both', async () => {
    meanwhile(() => log.backUp(true).then(() => log.add(logs(1))));
    await log.backUp(true);
    expect(readdirSync(log.folder)).toEqual(['000001', '000002']);
    await expectUpToDate();
  });
});

describe('a backup that a trim overtakes', () => {
  test('begins again, with a new series if it must', async () => {
    meanwhile(() => log.trim(9));
    expect(await log.add(logs(5)).backUp()).toMatchObject({ newSeries: 'trimmed' });
    await expectUpToDate();
  });

  test('begins again for a single file', async () => {
    meanwhile(() => log.trim(3));
    expect(await takeBackup(log, join(log.folder, 'file'))).toMatchObject({ floor: { index: 3 } });
  });

  test('each time fails after a few tries, and leaves nothing', async () => {
    log.onRead = jest.fn((from: number) => log.trim(from));
    await expect(log.backUp(true)).rejects.toMatchObject({ code: 'TRIMMED' });
    expect(log.onRead).toHaveBeenCalledTimes(BACKUP_TRIES_MAX);
    expect(readdirSync(log.folder)).toEqual(['000001']);
  });
});

test.each([
  ['wrong', () => Promise.resolve(buildLog(logs(5, 2)).slice(3))],
  ['malformed', () => Promise.reject(new MalformedEntryError('cut'))],
])('a %s page is requested again, with the node’s own check', async (_, badPage) => {
  const checked: number[] = [];
  const source: BackupSource = {
    head: () => log.head(true),
    read: (from, { check }) => {
      const isChecked = check !== undefined;
      if (isChecked) checked.push(from);
      return from === 4 && !isChecked ? badPage() : log.read(from);
    },
  };
  await takeBackup(source, join(log.folder, 'file'));
  expect(readAll(join(log.folder, 'file')).pages.flat()).toEqual(log.entries);
  expect(checked).toEqual([4]);
});

test('a failed sync in the background fails the backup', async () => {
  jest.spyOn(fs, 'fdatasync').mockImplementationOnce((_, done) => done(new Error('EIO')));
  log.add(logs(BACKUP_SYNC_BYTES / VALUE_BYTES_MAX, 1, VALUE_BYTES_MAX));
  await expect(log.backUp()).rejects.toMatchObject({ code: 'FILE_FAILED' });
});

test.each([false, true])(
  'a file is synced before each rename, and its folder after it (full: %s)',
  async (full) => {
    const calls = { sync: jest.spyOn(fs, 'fsyncSync'), rename: jest.spyOn(fs, 'renameSync') };
    await log.add(logs(1)).backUp(full);
    const order = Object.entries(calls)
      .flatMap(([name, { mock }]) => mock.invocationCallOrder.map((at) => ({ name, at })))
      .sort((one, other) => one.at - other.at);
    expect(order.map(({ name }) => name).join(' ')).toBe('sync rename sync rename sync');
  },
);

test('a leftover is removed after an hour without a change, and no other name is', async () => {
  const old = new Date(Date.now() - BACKUP_LEFTOVER_MS - 1000);
  const dead = `partial-${'0'.repeat(16)}`;
  const running = `partial-${'1'.repeat(16)}`;
  for (const name of [dead, running, 'partial-notes', 'lost+found']) {
    mkdirSync(join(log.folder, name));
    writeFileSync(join(log.folder, name, 'file'), '');
    if (name !== running) utimesSync(join(log.folder, name, 'file'), old, old);
    utimesSync(join(log.folder, name), old, old);
  }
  await log.backUp();
  expect(readdirSync(log.folder).sort()).toEqual(['000001', 'lost+found', running, 'partial-notes']);
});

test('the manual’s rsync leaves out the folder of a running backup, and no series', async () => {
  const [, excluded = ''] = /`rsync .*?--exclude '(.*?)'/.exec(textOf('docs/backup.md')) ?? [];
  await log.backUp();
  let names: string[] = [];
  log.onRead = () => (names = readdirSync(log.folder));
  await log.backUp(true);
  expect(names).toHaveLength(2);
  expect(names.filter((name) => !matchesGlob(name, excluded))).toEqual(['000001']);
});
