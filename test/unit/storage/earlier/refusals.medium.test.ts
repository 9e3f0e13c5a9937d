import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { FileError, StartError } from '../../../../src/shared/errors';
import { restoreBackup } from '../../../../src/backup/restoreBackup';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { verifyStore } from '../../../../src/storage/durable/verifyStore';
import { convertEarlier } from '../../../../src/storage/earlier/convertEarlier';
import type { LogStore } from '../../../../src/storage/LogStore';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import type { StoreDisk } from '../../../../src/storage/StoreDisk';
import type { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { filesIn, onDisk, openSmall, ownerOf, sample } from './samples';

/** A directory of format 3 that is not converted has the files that it had. */

async function refusal(work: Promise<unknown>): Promise<StartError | FileError> {
  const error: unknown = await work.then(
    () => null,
    (thrown: unknown) => thrown,
  );
  if (error instanceof StartError || error instanceof FileError) return error;
  throw new Error(`this was not refused: ${String(error)}`);
}

/** Expects that work on a directory is refused, and that no file there is changed. */
async function expectRefused(
  directory: string,
  work: () => Promise<unknown>,
  code: string,
  ...words: string[]
): Promise<void> {
  const before = filesIn(directory);
  const error = await refusal(work());
  expect(error.code).toBe(code);
  for (const word of words) expect(error.message).toContain(word);
  expect(filesIn(directory)).toEqual(before);
}

test('an earlier store of another node or cluster is refused, and not changed', async () => {
  const directory = sample('format-3-stopped');
  const owner = ownerOf(directory);
  for (const other of [{ clusterId: 'c1'.repeat(32) }, { publicKey: 'ab'.repeat(65) }]) {
    const [given = ''] = Object.values(other);
    const open = (): Promise<unknown> => DurableLogStore.open({ directory, ...owner, ...other });
    await expectRefused(directory, open, 'DATA_FOREIGN', join(directory, 'marker.json'), given);
  }
});

test('verify refuses an earlier store, and does not change it', async () => {
  const directory = sample('format-3-stopped');
  const check = (): Promise<unknown> => verifyStore([directory], () => undefined);
  await expectRefused(
    directory,
    check,
    'DATA_FOREIGN',
    `${directory}/marker.json has format 3, which is from before release 0.2.0: start its node once`,
  );
});

test('a restore refuses a directory with an earlier store, and does not change it', async () => {
  const directory = sample('format-3-stopped');
  const file = resolve(__dirname, '../../../released/b2553cb/whole.backup');
  const options = { file, directory, owner: ownerOf(directory), sameCluster: false };
  await expectRefused(directory, () => restoreBackup(options), 'TARGET_EXISTS');
});

test('an earlier store next to a log of this version is refused, and converted once that log is removed', async () => {
  const directory = sample('format-3-stopped');
  const owner = ownerOf(directory);
  const open = (): Promise<DurableLogStore> => DurableLogStore.open({ directory, ...owner });
  (await open()).close();
  const kept = join(directory, 'format-3');
  const log = filesIn(join(directory, 'log'));
  cpSync(kept, directory, { recursive: true });
  await expectRefused(
    directory,
    open,
    'DATA_FOREIGN',
    'its log: journal-0, journal-1, journal-2. To convert',
  );
  expect(filesIn(join(directory, 'log'))).toEqual(log);

  // Without the later log the earlier one is converted again, and the files that were kept first stay.
  const first = filesIn(kept);
  for (const name of ['log', 'journal-0', 'journal-1', 'journal-2'])
    rmSync(join(directory, name), { recursive: true });
  (await open()).close();
  expect(filesIn(kept)).toEqual(first);
  expect(filesIn(join(directory, 'format-3-2'))).toEqual(first);
});

test('an earlier store with a damaged entry in the middle is refused, and not changed', async () => {
  const directory = sample('format-3-killed', 1);
  const data = join(directory, 'data.mdb');
  const bytes = readFileSync(data);
  const at = bytes.length >> 1;
  bytes.fill(0, at, at + 100_000);
  writeFileSync(data, bytes);
  const open = (): Promise<unknown> => DurableLogStore.open({ directory, ...ownerOf(directory) });
  await expectRefused(directory, open, 'DATA_DAMAGED', data, `Keep ${directory}`);
  expect(filesIn(join(directory, 'log'))).toEqual({});
});

describe('a conversion on a disk without room for both logs fails, and succeeds later', () => {
  const directory = sample('format-3-stopped');
  const owner = ownerOf(directory);

  function start(disk: CrashingDisk, freeBytes = Infinity): Promise<void> {
    return convertEarlier(disk, {
      owner,
      openStore: (built) => openSmall(built, owner),
      freeBytes: () => freeBytes,
    });
  }

  test.each([
    ['it is known before', 1_000_000, () => false, '1 MB are free: free up more'],
    ['it fills up at once', Infinity, () => true, 'ENOSPC'],
    ['it fills up later', Infinity, (created: number) => created > 3, 'ENOSPC'],
  ])('%s', async (_, freeBytes, isFull, words) => {
    const disk = onDisk(directory);
    const names = disk.allNames();
    let created = 0;
    disk.beforeChange = (what) => {
      if (what.startsWith('names')) created++;
    };
    disk.isFull = () => isFull(created);
    const error = await refusal(start(disk, freeBytes));
    expect(error.code).toBe('STORE_FAILED');
    expect(error.message).toContain(words);
    expect(error.message).toContain('has format 3 and was not converted');
    expect(disk.allNames()).toEqual(names);

    disk.isFull = () => false;
    await start(disk);
    expect(disk.allNames()).toContain('format-3/data.mdb');
  });
});

test.each([
  ['has lost its last log', 99],
  ['has another log', 101],
])('a conversion is undone when the new store %s on being read back', async (_, count) => {
  const directory = sample('format-3-stopped');
  const owner = ownerOf(directory);
  const disk = onDisk(directory);
  const before = disk.copy();
  const other = new MemoryLogStore();
  other.setMembership('voter');
  other.append(buildLog(logs(count)), 0);
  let opened = 0;
  const openStore = (built: StoreDisk): LogStore => (++opened === 2 ? other : openSmall(built, owner));
  const error = await refusal(convertEarlier(disk, { owner, openStore, freeBytes: () => Infinity }));
  expect(error.code).toBe('STORE_FAILED');
  expect(error.message).toContain('cannot be read back');
  const names = before.allNames();
  expect(disk.allNames()).toEqual(names);
  expect(names.filter((name) => !disk.bytesOf(name).equals(before.bytesOf(name)))).toEqual([]);
});

test('a rejoining member is still rejoining after the conversion', async () => {
  const directory = sample('format-3-stopped');
  const marker = join(directory, 'marker.json');
  writeFileSync(marker, readFileSync(marker, 'utf8').replace('voter', 'rejoining'));
  const store = await DurableLogStore.open({ directory, ...ownerOf(directory) });
  expect([store.membership, store.commitIndex]).toEqual(['rejoining', 101]);
  store.close();
});
