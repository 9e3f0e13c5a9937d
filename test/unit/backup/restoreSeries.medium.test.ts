import fs, {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readConfig } from '../../../src/config/ClusterConfig';
import { buildEntry, entryHashHex } from '../../../src/entry/Entry';
import { GENESIS_HASH } from '../../../src/entry/LogPoint';
import { encodePayload } from '../../../src/entry/payload';
import { Receipts } from '../../../src/entry/Receipts';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { restoreBackup } from '../../../src/backup/restoreBackup';
import { allSeries } from '../../../src/backup/Series';
import { takeBackup } from '../../../src/backup/takeBackup';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { openStore } from '../../../src/storage/durable/openStore';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { runInProcess } from '../../support/processes/runInProcess';
import { pointOf } from '../../support/storage/backupFixture';
import { GrowingLog, timeAt } from '../../support/storage/GrowingLog';
import { buildLog, empty, logs, runSpecs } from '../../support/storage/logFixture';
import { OWNER } from '../../support/storage/owner';
import { temporaryFolder } from '../../support/temporaryFolder';

/** `restore` and `verify` of series. `end` and `floor` are Raft's indexes. */

const PUT = { term: 1, kv: 'put' } as const;

let log: GrowingLog;
beforeEach(() => (log = new GrowingLog()));
afterEach(() => jest.restoreAllMocks());

/** Restores, and checks that the store has exactly a range of the log. */
async function restore(...args: string[]) {
  const env = { INDEX: '0', DATA_DIR: join(temporaryFolder(), 'data') };
  const { status, stdout = '', stderr = '' } = await runInProcess(['restore', ...args], { env });
  expect(existsSync(env.DATA_DIR)).toBe(status === 0);
  if (status !== 0) return { status, stdout, stderr };
  const store = await openStore(readConfig(env));
  const { floor, commitIndex: end, level, restored } = store;
  const entries = store.read(floor.index + 1, Infinity, Infinity);
  store.close();
  expect(entries).toEqual(log.entries.slice(floor.index, end));
  expect(restored).toEqual({ index: end, origin: entryHashHex(pointOf(log.entries, end)).slice(0, 16) });
  return { status, stdout, stderr, end, floor: floor.index, level };
}

const until = (point: number | string, path = log.folder) => restore('--until', String(point), path);
const verify = (path = log.folder) => runInProcess(['verify', path]);
const printedArguments = (stdout: string): string[] => stdout.split('\n').at(-1)?.split(' ').slice(3) ?? [];

describe('a series with logs 1 to 3, a put, a transaction of 5 to 7, an election, log 8 and a trim', () => {
  beforeEach(async () => {
    await log.add(logs(3)).backUp();
    await log.add([PUT, ...runSpecs(3), empty(1)]).backUp();
    await log.add(logs(1)).trim(3).backUp();
  });

  test.each([
    [1, { end: 2, level: 0 }],
    [3, { end: 4, level: 0 }],
    [4, { end: 5, level: 2 }],
    [5, { end: 5 }],
    [6, { end: 5 }],
    [7, { end: 8, level: 3 }],
    [8, { end: 10, floor: 0 }],
    [timeAt(2), { end: 2 }],
    [timeAt(7), { end: 5 }],
    [timeAt(9), { end: 8 }],
    [timeAt(11), { end: 10, floor: 0 }],
    ['position:1', { end: 1 }],
    ['position:11', { end: 11, floor: 3 }],
  ])('is restored until %s as %j, and so by the printed command', async (point, expected) => {
    const restored = await until(point);
    expect(restored).toMatchObject(expected);
    expect(await restore(...printedArguments(restored.stdout))).toMatchObject(expected);
  });

  test.each([9, timeAt(1), timeAt(12), 'position:7', 'position:12'])(
    'refuses %s with its range',
    async (point) => {
      const { status, stderr } = await until(point);
      expect(status).toBe(2);
      expect(stderr).toContain(`000001 covers log 1 (${timeAt(2)}) to log 8 (${timeAt(10)})`);
    },
  );

  test('is restored with its trim, and the printed command ends there after the folder has grown', async () => {
    const first = await restore('--same-cluster', log.folder);
    expect(first).toMatchObject({ end: 11, floor: 3 });
    expect(first.stderr).toContain('this node is of another cluster');
    expect(first.stdout).toContain(`it ends with log 8 (${timeAt(10)})`);
    await log.trim(4).add(logs(1)).backUp();
    await log.backUp(true);
    expect(printedArguments(first.stdout)[0]).toBe('--same-cluster');
    expect(await restore(...printedArguments(first.stdout))).toMatchObject({ end: 11, floor: 3 });
  });

  test('is verified with its last trim, and the point before that', async () => {
    expect((await verify()).stdout).toContain(`(${timeAt(11)}) removes the logs up to 2; --until 8 ends`);
    await log.add(logs(1)).trim(4).add(logs(1)).backUp();
    expect((await verify()).stdout).toContain('removes the logs up to 3; --until 9 ends before it');
    expect(await until(9)).toMatchObject({ end: 12, floor: 3 });
    await log.backUp(true);
    expect((await verify(join(log.folder, '000002'))).stdout).not.toContain('trim');
  });

  test('reports its point as JSON', async () => {
    expect(JSON.parse((await restore('--json', '--until', '6', log.folder)).stdout)).toMatchObject({
      result: {
        logs: 4,
        lastIndex: 4,
        lastCreatedAt: Date.parse(timeAt(5)),
        until: '4',
        from: dirname(log.file(0)),
      },
    });
  });

  test('has a first file that is restored until a point', async () => {
    expect(await until(2, log.file(0))).toMatchObject({ end: 3 });
    expect((await until(4, log.file(0))).stderr).toContain(`to log 3 (${timeAt(4)})`);
  });

  test('has increments that are refused as whole backups, under any name', async () => {
    for (const refusal of [await restore(log.file(1)), await verify(log.file(1))])
      expect([refusal.status, refusal.stderr]).toEqual([9, expect.stringContaining('is an increment')]);
    rmSync(log.file(0));
    expect((await restore(log.folder)).stderr).toContain('lacks its first file');
    renameSync(log.file(0), log.file(0).replace('.increment', '.backup'));
    expect(await restore(log.folder)).toMatchObject({ status: 9 });
  });

  test('is verified with its range, among files of other programs', async () => {
    const name = basename(log.file(2));
    for (const other of ['lost+found', '000002']) mkdirSync(join(log.folder, other));
    for (const other of [`000001/.${name}.x7Yz`, `000001/${name}.1a2b.partial`, `000002/.${name}`, '000003'])
      writeFileSync(join(log.folder, other), 'half');
    const { status, stdout } = await verify();
    expect([status, stdout]).toEqual([
      0,
      expect.stringContaining(`log 1 (${timeAt(2)}) to log 8 (${timeAt(10)})`),
    ]);
    expect(await restore(log.folder)).toMatchObject({ end: 11 });
  });

  function flipLastByte(file: string): void {
    const bytes = readFileSync(file);
    writeFileSync(file, bytes.fill((bytes.at(-1) ?? 0) ^ 1, bytes.length - 1));
  }

  /** Replaces a file by an increment of another log, which has `before` logs before it. */
  async function replace(file: string, change: object, before = logs(3)): Promise<void> {
    const other = Object.assign(new GrowingLog(), change);
    await other.add(before).backUp();
    await other.add(logs(5, 2)).backUp();
    rmSync(file);
    copyFileSync(other.file(1), join(dirname(file), basename(other.file(1))));
  }

  test.each<[string, number, (file: string) => unknown]>([
    ['missing', 8, rmSync],
    ['cut', 8, (file) => truncateSync(file, 300)],
    ['wrong in its checksum', 8, flipLastByte],
    ['another one of the series', 8, (file) => copyFileSync(log.file(2), file)],
    ['no backup', 9, (file) => writeFileSync(file, 'some notes')],
    ['of another identity', 9, (file) => replace(file, { identity: 'ee'.repeat(16) })],
    ['of another fingerprint', 9, (file) => replace(file, { clusterId: 'ee'.repeat(32) })],
    ['of another history', 9, (file) => replace(file, {}, logs(3, 2))],
    ['an overlap of another history', 9, (file) => replace(file, {}, logs(2))],
  ])('whose second file is %s fails with a name, and the point that works', async (_, status, spoil) => {
    await spoil(log.file(1));
    for (const refusal of [await verify(), await restore(log.folder), await until(4)]) {
      expect(refusal.status).toBe(status);
      expect(refusal.stderr).toMatch(RegExp(`${basename(log.file(1))} .* --until 3$`));
    }
    expect(await until(3)).toMatchObject({ end: 4 });
  });
});

describe('a series that begins after a trim to log 2, which followed log 5', () => {
  test('with pairs has no point before that trim, and names the earlier series', async () => {
    await log.add([PUT, ...logs(4)]).backUp();
    await log
      .trim(3)
      .add([empty(1), ...logs(1)])
      .backUp(true);
    for (const point of [1, 4, timeAt(5), 'position:6'])
      expect((await until(point)).stderr).toMatch(/000001 covers log 1 .*000002 covers log 5 .* to log 6 /);
    for (const point of [5, timeAt(6)]) expect(await until(point)).toMatchObject({ end: 7, stderr: '' });
    expect(await until(4, join(log.folder, '000001'))).toMatchObject({ end: 5 });
  });

  test('with pairs does not take an earlier trim for that one', async () => {
    await log
      .add([PUT, ...logs(3)])
      .trim(2)
      .add(logs(1))
      .trim(3)
      .backUp();
    expect(await until(4, log.file(0))).toMatchObject({ status: 2 });
    expect(await until(5, log.file(0))).toMatchObject({ end: 8 });
  });

  test('whose first pair comes later has a point for each log', async () => {
    await log.add(logs(5)).trim(3).backUp();
    await log.add([PUT]).backUp();
    expect(await until(2)).toMatchObject({ status: 2 });
    expect(await until(3)).toMatchObject({ end: 4, floor: 3 });
  });
});

describe('a cluster that was restored to before its last trim, and then got logs 5 to 7 with a pair', () => {
  beforeEach(() =>
    log
      .add(logs(5))
      .trim(3)
      .restore(5)
      .add([{ ...PUT, term: 2 }, ...logs(2, 2)]),
  );

  test('has a single file that lacks no pair, and has each point since the restore', async () => {
    const file = join(temporaryFolder(), 'single');
    expect(await takeBackup(log, file)).not.toHaveProperty('pairsMayBeMissing');
    expect(await verify(file)).toMatchObject({ status: 0 });
    expect(await restore(file)).toMatchObject({ end: 9, stderr: '' });
    for (const point of [4, 5, 6, 7])
      expect(await until(point, file)).toMatchObject({ end: point + 2, stderr: '' });
    expect(await until(3, file)).toMatchObject({ status: 2 });
  });

  test('has a series that keeps those points after its next trim', async () => {
    await log.backUp();
    await log.trim(4).backUp();
    expect(await until(5)).toMatchObject({ end: 7, stderr: '' });
  });

  test('has no point before a trim of its own, which may have copied pairs', async () => {
    await log.trim(4).backUp();
    for (const point of [4, 6, timeAt(8), 'position:9'])
      expect(await until(point)).toMatchObject({ status: 2 });
    expect(await until(7)).toMatchObject({ end: 10, stderr: '' });
    expect((await verify()).stdout).toContain('covers log 7');
  });

  test('ends verify and restore with status 20, if no leader confirmed its file', async () => {
    const file = join(temporaryFolder(), 'single');
    await takeBackup(log, file, undefined, false);
    const env = { INDEX: '0', DATA_DIR: temporaryFolder() };
    for (const program of ['verify', 'restore'])
      expect(await runInProcess([program, file], { env })).toMatchObject({ status: 20 });
  });
});

test('a series whose logs are all trimmed is restored until the last of them, and no earlier one', async () => {
  await log.add([PUT, PUT]).trim(3).add(logs(1)).backUp();
  expect(await until(2)).toMatchObject({ end: 4, level: 2 });
  expect((await until(timeAt(3))).stdout).toContain(`log 2 (${timeAt(3)})`);
  for (const point of [1, timeAt(2)]) expect(await until(point)).toMatchObject({ status: 2 });
});

/** Runs each command of a refusal, and returns their ends. */
async function endsOfChoices({ status, stderr }: { status: number; stderr: string }) {
  expect(status).toBe(2);
  const ends = [];
  for (const [, words = ''] of stderr.matchAll(/`npx mokka-cluster restore (.*?)`/g))
    ends.push((await restore(...words.split(' '))).end);
  return ends;
}

describe('a series whose log 3 is dated far ahead of the logs 4 to 6', () => {
  beforeEach(async () => {
    const payload = encodePayload({ id: { session: '00'.repeat(8), nonce: 1 }, key: 'late', value: '' });
    const header = { index: 4, term: 1, logNumber: 3, createdAt: Date.parse(timeAt(100)) };
    log.add(logs(2)).entries.push(buildEntry(header, payload, pointOf(log.entries, 3)));
    await log.backUp();
    await log.add(logs(3)).backUp();
  });

  test('refuses a time behind that log, with the command for each meaning', async () => {
    expect(await endsOfChoices(await until(timeAt(6)))).toEqual([3, 6]);
    expect(await endsOfChoices(await until(timeAt(50)))).toEqual([3, 7]);
  });

  test('is restored until an earlier time, even if a later file is cut', async () => {
    expect(await until(timeAt(3))).toMatchObject({ end: 3 });
    truncateSync(log.file(1), 300);
    expect(await until(timeAt(3))).toMatchObject({ end: 3 });
  });
});

describe('a folder whose cluster had logs 1 to 5', () => {
  const newest = () => restore(log.folder);
  beforeEach(() => log.add(logs(5)).backUp());

  test.each([
    ['all of them', 6],
    ['log 2', 3],
    ['later ones from a single file', 8],
  ])('gives its last series after a restore of %s, and after a second one', async (_, end) => {
    await log.add(logs(2)).restore(end).backUp();
    expect(await newest()).toMatchObject({ end: end + 1 });
    await log.restore(end + 1).backUp();
    await log.backUp(true);
    expect(await newest()).toMatchObject({ end: end + 2 });
  });

  test('gives its last series after a restore, although that series is trimmed past it', async () => {
    await log.restore(3).add(logs(3, 2)).trim(6).backUp();
    expect(await newest()).toMatchObject({ end: 8 });
  });

  test('gives its last series after a restore, although the earlier series is damaged', async () => {
    await log.add(logs(2)).restore(8).backUp();
    truncateSync(log.file(0), statSync(log.file(0)).size - 1);
    expect(await newest()).toMatchObject({ end: 9 });
  });

  test('needs a name once a restored cluster has come back empty', async () => {
    await log.restore(6).backUp();
    await cameBackEmpty().backUp();
    const { status, stderr } = await newest();
    expect([status, stderr]).toEqual([2, expect.stringContaining('name one series')]);
  });

  test.each([
    ['a restore', () => log.restore(3)],
    ['a return to older data', () => log.entries.splice(3)],
  ])('refuses a time that %s has undone, with the command for each series', async (_, undo) => {
    const earlier = [...log.entries];
    undo();
    const last = pointOf(log.entries, log.entries.length);
    const payload = encodePayload({ id: { session: '00'.repeat(8), nonce: 1 }, key: 'new', value: '' });
    const header = { index: last.index + 1, term: 2, logNumber: 3, createdAt: Date.parse(timeAt(100)) };
    log.entries.push(buildEntry(header, payload, last));
    await log.backUp();
    expect(await until(timeAt(3))).toMatchObject({ end: 3 });
    expect(await until(timeAt(100))).toMatchObject({ end: header.index });
    expect(await until(timeAt(5), join(log.folder, '000002'))).toMatchObject({ end: 3 });
    log.entries.splice(0, Infinity, ...earlier);
    expect(await endsOfChoices(await until(timeAt(5)))).toEqual([3, 5]);
    expect(await endsOfChoices(await until(timeAt(50)))).toEqual([3, 6]);
  });
});

/** Another cluster with the same keys and folder, which shares no entry with the log. */
function cameBackEmpty(): GrowingLog {
  return Object.assign(new GrowingLog(log.folder), {
    identity: 'ee'.repeat(16),
    entries: buildLog([empty(7)]),
  });
}

test('a folder whose cluster came back empty is listed, and only a named series is restored', async () => {
  await log.add(logs(3)).backUp();
  await cameBackEmpty().backUp();
  const { status, stderr } = await restore(log.folder);
  expect([status, stderr]).toEqual([
    2,
    expect.stringMatching(/000001 covers .* log 3 .*identity 1d.*000002 covers no log.*identity ee/),
  ]);
  expect(await restore(join(log.folder, '000001'))).toMatchObject({ end: 4 });
});

test('a restore of the last series warns of an earlier one that goes further', async () => {
  await log.add(logs(3)).backUp();
  log.entries.pop();
  await log.backUp();
  expect((await restore(log.folder)).stderr).toContain('000001 has more entries');
  expect(await restore(join(log.folder, '000002'))).toMatchObject({ end: 3, stderr: '' });
});

test('verify and restore warn of a later folder without a backup file', async () => {
  await log.add(logs(3)).backUp();
  mkdirSync(join(log.folder, '000002'));
  for (const { stderr } of [await verify(), await restore(log.folder)])
    expect(stderr).toContain('000002 has no backup file');
  expect(await restore(join(log.folder, '000001'))).toMatchObject({ end: 4, stderr: '' });
});

test('a last series on a missing disk fails each command, and the earlier one is still verified', async () => {
  await log.add(logs(3)).backUp();
  symlinkSync(join(log.folder, 'unmounted'), join(log.folder, '000002'));
  for (const { status, stderr } of [await verify(), await restore(log.folder)])
    expect([status, stderr]).toEqual([11, expect.stringMatching(/cannot read \S+000002/)]);
  expect((await verify()).stdout).toMatch(/^whole: \S+000001/);
  await expect(log.backUp()).rejects.toMatchObject({ code: 'FILE_FAILED' });
  expect(await restore(join(log.folder, '000001'))).toMatchObject({ end: 4 });
});

describe('a series into which that of another folder was copied', () => {
  async function merge(other: GrowingLog): Promise<void> {
    await other.backUp();
    copyFileSync(other.file(0), join(log.folder, '000001', basename(other.file(0))));
  }
  beforeEach(() => log.add(logs(3)).backUp());

  test('is refused with both first files, if the other cluster came back empty', async () => {
    await merge(Object.assign(new GrowingLog(), { identity: 'ee'.repeat(16) }).add(logs(1)));
    for (const { status, stderr } of [await verify(), await restore(log.folder), await until(1)])
      expect([status, stderr]).toEqual([9, expect.stringMatching(/mixes .* has 1 logs, and .* has 3 logs/)]);
  });

  test('is restored to the later end, if both are of one cluster', async () => {
    await merge(Object.assign(new GrowingLog(), { entries: log.add(logs(2)).entries }));
    expect(await restore(log.folder)).toMatchObject({ end: 6 });
  });
});

test('a damaged series hides no later one', async () => {
  await log.add(logs(3)).backUp();
  await log.backUp(true);
  truncateSync(log.file(0));
  const { status, stdout } = await verify();
  expect([status, stdout]).toEqual([8, expect.stringMatching(/^whole: \S+000002/)]);
  expect(await restore(log.folder)).toMatchObject({ end: 4 });
  expect((await until(9)).stderr).toContain('000001 cannot be read');
});

test('a restore syncs each journal file', async () => {
  await log.add(logs(3)).backUp();
  const open = jest.spyOn(fs.promises, 'open');
  const directory = temporaryFolder();
  await restoreBackup({ file: log.file(0), directory, owner: OWNER, sameCluster: false });
  const journals = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.startsWith('journal-'),
  );
  expect(open.mock.calls.map(([path]) => basename(String(path)))).toEqual(journals);
});

test('a restore of ten times the retained log frees its trimmed segments on the way, and keeps the receipts', async () => {
  await log.add(logs(2)).trim(2).backUp();
  for (let round = 0; round < 10; round++) {
    const end = log.entries.length;
    await log
      .add(logs(SEGMENT_BYTES / VALUE_BYTES_MAX, 1, VALUE_BYTES_MAX))
      .trim(end)
      .backUp();
  }
  const directory = temporaryFolder();
  const sizes: number[] = [];
  const onProgress = () =>
    sizes.push(
      readdirSync(directory, { recursive: true, encoding: 'utf8' }).reduce(
        (sum, name) => sum + statSync(join(directory, name)).size,
        0,
      ),
    );
  const [file = ''] = allSeries(log.folder);
  await restoreBackup({ file, directory, owner: OWNER, sameCluster: false, onProgress });
  // The cluster had two segments before each trim. A third may be partly trimmed, and the journal is smaller.
  expect(Math.max(...sizes)).toBeLessThan(4 * SEGMENT_BYTES);
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(store.receipts.read(1, Infinity)).toEqual(
    Receipts.of(log.entries.slice(0, log.floor.index), GENESIS_HASH),
  );
  store.close();
});
