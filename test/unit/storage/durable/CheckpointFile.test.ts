import { existsSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DirectoryDisk } from '../../../../src/storage/directory/DirectoryDisk';
import { CheckpointFile } from '../../../../src/storage/durable/CheckpointFile';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { StoreRoom } from '../../../../src/storage/room/StoreRoom';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { OWNER } from '../../../support/storage/owner';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { SMALL } from './directories';

const pieces = (text: string) => [Buffer.from(text)].values();

/** The checkpoint `old` is saved, and the write of another has begun. */
function writing() {
  const disk = new CrashingDisk();
  disk.afterTurn = disk.onLater;
  const file = new CheckpointFile(disk, () => true);
  file.write(pieces('old'), 3);
  disk.endLater();
  file.write(pieces('new'), 3);
  return { disk, file };
}

test('a full disk drops the new checkpoint, and leaves the old one', () => {
  const { disk, file } = writing();
  disk.isFull = () => true;
  disk.endLater();
  expect([disk.allNames(), file.isWriting, file.bytes]).toEqual([['pairs'], false, 35]);
  expect(String(file.read())).toBe('old');
});

const fail = (): never => {
  throw new Error('EIO');
};

test.each(['beforeChange', 'beforeLater'] as const)(
  'a write that fails %s leaves the old checkpoint, and the next one replaces it',
  (hook) => {
    const { disk, file } = writing();
    const failing = jest.spyOn(disk, hook).mockImplementation(fail);
    disk.endLater();
    expect([file.isWriting, String(file.read())]).toEqual([false, 'old']);
    failing.mockRestore();
    file.write(pieces('next'), 4);
    disk.endLater();
    expect([String(file.read()), disk.allNames()]).toEqual(['next', ['pairs']]);
  },
);

test('a checkpoint that cannot be opened counts as missing, also if it cannot be removed', () => {
  const { disk, file } = writing();
  jest.spyOn(disk, 'open').mockImplementation(fail);
  const removal = jest.spyOn(disk, 'remove').mockImplementation(fail);
  expect(file.read()).toBeNull();
  removal.mockRestore();
  expect([file.read(), disk.allNames(), file.bytes]).toEqual([null, [], 0]);
});

test('a file that is longer than any checkpoint is removed unread', () => {
  const folder = temporaryFolder();
  const path = join(folder, 'pairs');
  writeFileSync(path, '');
  truncateSync(path, 768 * 2 ** 20 + 1);
  const allocations = jest.spyOn(Buffer, 'alloc');
  const content = new CheckpointFile(new DirectoryDisk(folder), () => true).read();
  expect([content, existsSync(path), allocations.mock.calls]).toEqual([null, false, []]);
  allocations.mockRestore();
});

test.each([0, 1])('a close after %i steps ends a write, and the next read removes its file', (steps) => {
  const { disk, file } = writing();
  disk.endLater(steps);
  file.close();
  const changes = jest.spyOn(disk, 'beforeChange');
  disk.endLater();
  expect(changes).not.toHaveBeenCalled();
  expect([String(file.read()), disk.allNames()]).toEqual(['old', ['pairs']]);
});

test('a store counts its checkpoint and the room for copies, and its close ends the write', () => {
  const [disk, bytesMax] = [new CrashingDisk(), 100_000_000];
  const lock = { release: () => undefined };
  const store = DurableLogStore.openOn(disk, OWNER, lock, SMALL, null, new StoreRoom(bytesMax));
  const { fill, pairs } = store;
  expect(pairs.checkpoint?.write(pieces('large'), bytesMax)).toBe(false);
  pairs.checkpoint?.write(pieces('new'), 3);
  pairs.keepRoom?.(1000);
  expect((store.fill - fill) * bytesMax).toBeCloseTo(1035);
  store.close();
  disk.endLater();
  expect(disk.allNames()).not.toContain('pairs');
});
