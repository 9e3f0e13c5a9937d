import fs, { mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BuildingDisk } from '../../../src/backup/BuildingDisk';
import { restoreBackup } from '../../../src/backup/restoreBackup';
import { takeBackup } from '../../../src/backup/takeBackup';
import type { BackupHead } from '../../../src/backup/BackupHead';
import { GENESIS_HASH } from '../../../src/entry/LogPoint';
import { collectReceipts, Receipts } from '../../../src/entry/Receipts';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { RESTORE_STEP_BYTES } from '../../../src/limits/backups';
import { DirectoryLock } from '../../../src/storage/directory/DirectoryLock';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { SEGMENT_SYNC_BYTES } from '../../../src/storage/StoreLimits';
import { buildLog, empty, logs } from '../../support/storage/logFixture';
import { OWNER } from '../../support/storage/owner';
import { CLUSTER_ID, headOf, pointOf, sourceOf } from '../../support/storage/backupFixture';
import { temporaryFolder } from '../../support/temporaryFolder';

const entries = buildLog([empty(2), ...logs(50, 2, 100), empty(7), ...logs(50, 7)]);

let data: string;
let directory: string;
let file: string;
beforeEach(async () => {
  data = temporaryFolder();
  directory = join(data, 'nodes', 'node-0');
  file = join(data, 'backup');
  await takeBackup(sourceOf(entries, { pageSize: 40 }), file);
});

function restore({ owner = OWNER, sameCluster = false } = {}): Promise<BackupHead> {
  return restoreBackup({ file, directory, owner, sameCluster });
}

/** Changes a byte so far from the file's end. */
function damage(fromEnd: number): void {
  const bytes = readFileSync(file);
  const at = bytes.length - fromEnd;
  bytes[at] = (bytes[at] ?? 0) ^ 1;
  writeFileSync(file, bytes);
}

test('a restore makes a voter of the new cluster with the whole log committed, in a term not below the log’s last', async () => {
  expect(await restore()).toMatchObject(headOf(entries));
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(store.membership).toBe('voter');
  expect(store.hardState).toEqual({ term: 7, votedFor: null });
  expect(store.commitIndex).toBe(entries.length);
  expect(store.read(1, Infinity, Infinity)).toEqual(entries);
  expect(store.indexOfLog(51)).toBe(53);
  store.close();
  expect(readdirSync(join(data, 'nodes'))).toEqual(['node-0']);
});

test('a restore into a cluster whose members have changed saves the members of its cluster.json', async () => {
  const keys = ['ab', 'cd'].map((byte) => byte.repeat(65));
  const listed = keys.map((key, position) => ({
    number: 3 * position,
    address: `tcp://10.0.0.1:200${position}/${key}`,
  }));
  await restoreBackup({
    file,
    directory,
    owner: OWNER,
    sameCluster: false,
    members: { version: 4, members: listed },
  });
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(store.memberRegister).toEqual({
    term: 7,
    version: 4,
    members: listed.map((member) => ({ ...member, role: 'voter' })),
    nextNumber: 4,
    electors: keys,
  });
  store.close();
});

describe('a restore of a trimmed log', () => {
  const floor = pointOf(entries, 20);
  const kept = entries.slice(20);
  beforeEach(async () => {
    rmSync(file);
    await takeBackup(sourceOf(kept, { pageSize: 40, floor }), file);
  });

  test('keeps the receipts of the trimmed entries, so that a retried push is recognised', async () => {
    const receipts = Receipts.of(entries.slice(0, 25), GENESIS_HASH);
    const source = sourceOf(kept, { floor });
    const requested: number[] = [];
    const collected = await collectReceipts(floor, (from) => {
      requested.push(from);
      return Promise.resolve(receipts.slice(from, from + 7));
    });
    source.head = () =>
      Promise.resolve({ ...headOf(kept, floor), ...(collected && { receipts: collected }) });
    rmSync(file);
    await takeBackup(source, file);
    await restore();
    const store = await DurableLogStore.open({ directory, ...OWNER });
    expect(store.receipts.first).toBe(1);
    expect(store.receipts.read(1, 100).bytes).toEqual(receipts.slice(1, 20).bytes);
    store.close();
    expect(requested).toEqual([1, 9, 17]);
  });

  test('makes a store that begins after the floor, with all entries committed', async () => {
    expect(await restore()).toMatchObject(headOf(entries, floor));
    const store = await DurableLogStore.open({ directory, ...OWNER });
    expect(store.floor).toEqual(floor);
    expect(store.membership).toBe('voter');
    expect(store.hardState).toEqual({ term: 7, votedFor: null });
    expect(store.commitIndex).toBe(entries.length);
    expect(store.read(21, Infinity, Infinity)).toEqual(kept);
    expect([store.indexOfLog(19), store.indexOfLog(20)]).toEqual([null, 21]);
    store.close();
  });

  test('restores a log of more than one page', async () => {
    rmSync(file);
    const log = buildLog(logs(RESTORE_STEP_BYTES / VALUE_BYTES_MAX + 3, 7, VALUE_BYTES_MAX), floor);
    await takeBackup(sourceOf(log, { floor }), file);
    const reported: number[][] = [];
    const onProgress = (...progress: number[]): number => reported.push(progress);
    await restoreBackup({ file, directory, owner: OWNER, sameCluster: false, onProgress });
    expect(reported.length).toBeGreaterThan(1);
    expect(reported.at(-1)).toEqual([log.length, log.length]);
    const store = await DurableLogStore.open({ directory, ...OWNER });
    expect([store.floor.index, store.commitIndex, store.last?.index]).toEqual([
      20,
      20 + log.length,
      20 + log.length,
    ]);
    store.close();
  });

  test('gives each member the same restored end as a restore of the log before its trim', async () => {
    const ends: unknown[] = [];
    for (const source of [sourceOf(kept, { floor }), sourceOf(kept, { floor }), sourceOf(entries)]) {
      rmSync(file);
      await takeBackup(source, file);
      await restore();
      const store = await DurableLogStore.open({ directory, ...OWNER });
      ends.push(store.restored);
      store.close();
      rmSync(directory, { recursive: true });
    }
    const end = { index: entries.length, origin: headOf(entries).headHash.slice(0, 16) };
    expect(ends).toEqual([end, end, end]);
  });

  test.each([1, 33, 3000])('that is damaged %i bytes before its end leaves nothing', async (fromEnd) => {
    damage(fromEnd);
    await expect(restore()).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' });
    expect(readdirSync(data)).not.toContain('nodes');
  });
});

test('a restore of a long log writes segments, and at most eight journal files', async () => {
  rmSync(file);
  const log = buildLog(logs(40, 1, VALUE_BYTES_MAX));
  await takeBackup(sourceOf(log), file);
  await restore();
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  expect(names.filter((name) => name.startsWith('journal-')).length).toBeLessThanOrEqual(8);
  expect(names.filter((name) => name.endsWith('.seg')).length).toBeGreaterThanOrEqual(2);
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(store.commitIndex).toBe(40);
  expect(readdirSync(join(directory, 'log')).length).toBeGreaterThanOrEqual(2);
  store.close();
});

test('a restored store has no identity until the node learns it, across restarts and other changes of the marker', async () => {
  await restore();
  const identity = '5a'.repeat(16);
  const end = { index: entries.length, origin: headOf(entries).headHash.slice(0, 16) };
  const found: unknown[] = [];
  const changes = [
    (store: DurableLogStore): void => store.setLevel(1),
    (store: DurableLogStore): void => store.setIdentity(identity),
    (): void => undefined,
  ];
  for (const change of changes) {
    const store = await DurableLogStore.open({ directory, ...OWNER });
    found.push([store.membership, store.level, store.identity, store.restored]);
    change(store);
    store.close();
  }
  expect(found).toEqual([
    ['voter', 0, null, end],
    ['voter', 1, null, end],
    ['voter', 1, identity, null],
  ]);
});

test('a restore reports its progress', async () => {
  const reported: number[][] = [];
  const onProgress = (...progress: number[]): number => reported.push(progress);
  await restoreBackup({ file, directory, owner: OWNER, sameCluster: false, onProgress });
  expect(reported.at(-1)).toEqual([entries.length, entries.length]);
});

test('a restore into an empty directory succeeds', async () => {
  mkdirSync(directory, { recursive: true });
  await restore();
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(store.last?.index).toBe(entries.length);
  store.close();
});

test('restored data are refused by a node of another cluster', async () => {
  await restore();
  const other = DurableLogStore.open({ directory, ...OWNER, clusterId: CLUSTER_ID });
  await expect(other).rejects.toMatchObject({ code: 'DATA_FOREIGN' });
});

test.each(['a node’s data', 'any file'])(
  'a restore refuses a directory with %s, and touches nothing',
  async (what) => {
    mkdirSync(directory, { recursive: true });
    if (what === 'any file') writeFileSync(join(directory, 'note'), 'precious');
    else (await DurableLogStore.open({ directory, ...OWNER })).close();
    const before = readdirSync(directory);
    await expect(restore()).rejects.toMatchObject({ code: 'TARGET_EXISTS', exitStatus: 7 });
    expect(readdirSync(directory)).toEqual(before);
    expect(readdirSync(join(data, 'nodes'))).toEqual(['node-0']);
  },
);

test('a restore refuses a directory that a node begins to use meanwhile', async () => {
  const restoring = restore();
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'journal-0'), '');
  await expect(restoring).rejects.toMatchObject({ code: 'TARGET_EXISTS' });
  expect(readdirSync(join(data, 'nodes'))).toEqual(['node-0']);
  expect(readdirSync(directory)).toEqual(['journal-0']);
});

test.each([1, 33, 3000, 9000])(
  'a file that is damaged %i bytes before its end leaves nothing',
  async (fromEnd) => {
    damage(fromEnd);
    await expect(restore()).rejects.toMatchObject({ code: 'BACKUP_DAMAGED', exitStatus: 8 });
    expect(readdirSync(data)).not.toContain('nodes');
  },
);

test('a file that is damaged after much of it was stored leaves nothing', async () => {
  rmSync(file);
  const log = buildLog(logs(RESTORE_STEP_BYTES / VALUE_BYTES_MAX + 1, 1, VALUE_BYTES_MAX));
  await takeBackup(sourceOf(log), file);
  const store = jest.spyOn(DurableLogStore.prototype, 'append');
  damage(1);
  await expect(restore()).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' });
  expect(store).toHaveBeenCalled();
  expect(readdirSync(data)).not.toContain('nodes');
});

/** Makes the leftovers of a killed restore in its staging folder. */
function leaveHalf(building: string): void {
  mkdirSync(join(building, 'data'), { recursive: true });
  writeFileSync(join(building, 'restore.mark'), '');
  writeFileSync(join(building, 'lock-1-0123456789abcdef.sock.new'), '');
  writeFileSync(join(building, 'data', 'journal-0'), 'half');
}

test('the staging folder of a killed restore is replaced', async () => {
  leaveHalf(`${directory}.restoring`);
  rmSync(join(`${directory}.restoring`, 'lock-1-0123456789abcdef.sock.new'));
  await restore();
  expect(readdirSync(join(data, 'nodes'))).toEqual(['node-0']);
});

test('leftovers of a killed restore inside the target are replaced, including the files that it had moved', async () => {
  leaveHalf(join(directory, 'restoring'));
  writeFileSync(join(directory, 'journal-0'), 'half');
  mkdirSync(join(directory, 'lost+found'));
  await restore();
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(store.last?.index).toBe(entries.length);
  store.close();
});

test.each(['beside', 'inside'])(
  'a foreign folder with the staging name %s the target is left alone',
  async (where) => {
    const building = where === 'beside' ? `${directory}.restoring` : join(directory, 'restoring');
    mkdirSync(building, { recursive: true });
    writeFileSync(join(building, 'thesis'), 'precious');
    const refused = await restore().catch((error: unknown) => error);
    expect(refused).toMatchObject({ code: 'TARGET_EXISTS' });
    expect((refused as Error).message).toContain(building);
    expect(readdirSync(building)).toEqual(['thesis']);
    expect(readdirSync(join(building, '..'))).toEqual([basename(building)]);
  },
);

test.each(['a file', 'a link'])('%s with the name of the staging folder is left alone', async (what) => {
  mkdirSync(join(data, 'nodes'));
  if (what === 'a file') writeFileSync(`${directory}.restoring`, 'precious');
  else symlinkSync(data, `${directory}.restoring`);
  await expect(restore()).rejects.toMatchObject({ code: 'TARGET_EXISTS' });
  expect(readdirSync(join(data, 'nodes'))).toEqual(['node-0.restoring']);
});

test('a failed restore leaves an empty directory empty', async () => {
  mkdirSync(directory, { recursive: true });
  damage(1);
  await expect(restore()).rejects.toMatchObject({ code: 'BACKUP_DAMAGED' });
  expect(readdirSync(directory)).toEqual([]);
});

test.each(['missing', 'empty'])(
  'of many restores into one %s directory at most one succeeds, and the others say why not',
  async (what) => {
    if (what === 'empty') mkdirSync(directory, { recursive: true });
    leaveHalf(what === 'empty' ? join(directory, 'restoring') : `${directory}.restoring`);
    const outcomes = await Promise.allSettled(Array.from({ length: 8 }, () => restore()));
    const refused = outcomes
      .filter((outcome) => outcome.status === 'rejected')
      .map(({ reason }) => reason as Error);
    expect(refused.length).toBeGreaterThanOrEqual(7);
    for (const error of refused)
      expect(['DATA_LOCKED', 'TARGET_EXISTS']).toContain((error as Error & { code?: string }).code);
    if (refused.length === 8) await restore();
    const store = await DurableLogStore.open({ directory, ...OWNER });
    expect(store.last?.index).toBe(entries.length);
    store.close();
  },
);

test('a restore refuses the empty directory of a running node', async () => {
  const node = await DirectoryLock.acquire(makeEmpty(directory));
  await expect(restore()).rejects.toMatchObject({ code: 'DATA_LOCKED' });
  node.release();
  expect(readdirSync(directory)).toEqual([]);
});

test('a restore into a long path without any temporary directory names TMPDIR, and leaves nothing', async () => {
  directory = join(data, 'd'.repeat(120));
  const mkdtemp = jest.spyOn(fs, 'mkdtempSync').mockImplementation(() => {
    throw Object.assign(new Error('no such directory'), { code: 'ENOENT' });
  });
  try {
    await expect(restore()).rejects.toMatchObject({
      code: 'STORE_FAILED',
      message: expect.stringContaining('set TMPDIR') as unknown,
    });
    expect(fs.existsSync(`${directory}.restoring`)).toBe(false);
  } finally {
    mkdtemp.mockRestore();
  }
});

function makeEmpty(path: string): string {
  mkdirSync(path, { recursive: true });
  return path;
}

test('a restore into the backup’s own cluster needs sameCluster', async () => {
  const owner = { ...OWNER, clusterId: CLUSTER_ID };
  await expect(restore({ owner })).rejects.toMatchObject({ code: 'SAME_CLUSTER', exitStatus: 10 });
  expect(readdirSync(data)).toEqual(['backup']);
  await restore({ owner, sameCluster: true });
  const store = await DurableLogStore.open({ directory, ...owner });
  expect(store.commitIndex).toBe(entries.length);
  store.close();
});

describe('the disk of a restore', () => {
  afterEach(() => jest.restoreAllMocks());

  test('syncs each file outside the journal', async () => {
    const synced: number[] = [];
    jest.spyOn(fs, 'fdatasyncSync').mockImplementation((each) => synced.push(fs.fstatSync(each).ino));
    await restore();
    const unsynced = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => {
      const stats = fs.statSync(join(directory, name));
      return stats.isFile() && !name.startsWith('journal-') && !synced.includes(stats.ino);
    });
    expect(unsynced).toEqual([]);
  });

  test('fails the restore if its last sync in the background fails', async () => {
    rmSync(file);
    await takeBackup(sourceOf(buildLog(logs(2, 1, 0.75 * SEGMENT_SYNC_BYTES))), file);
    const sync = jest.spyOn(fs, 'fdatasync').mockImplementation(() => undefined);
    // The sync ends only when the restore waits for it.
    const idle = jest.spyOn(BuildingDisk.prototype, 'idle');
    idle.mockImplementation(function (this: BuildingDisk) {
      idle.mockRestore();
      setImmediate(() => sync.mock.calls[0]?.[1](new Error('EIO')));
      return this.idle();
    });
    await expect(restore()).rejects.toThrow('EIO');
    expect(fs.existsSync(directory)).toBe(false);
  });

  test('is idle only after the work that earlier work has begun', async () => {
    const disk = new BuildingDisk(data);
    const later = jest.fn();
    disk.afterTurn(() => disk.afterTurn(later));
    await disk.idle();
    expect(later).toHaveBeenCalled();
  });
});
