import { CheckpointFile } from '../../../../src/storage/durable/CheckpointFile';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { StoreRoom } from '../../../../src/storage/room/StoreRoom';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { OWNER } from '../../../support/storage/owner';
import { SMALL } from './directories';

const pieces = (text: string) => [Buffer.from(text)].values();

/** The checkpoint `old` is saved, and the write of another has begun. */
function writing() {
  const [disk, failed] = [new CrashingDisk(), jest.fn()];
  disk.afterTurn = disk.onLater;
  const file = new CheckpointFile(disk, { hasRoomFor: () => true, failed });
  file.write(pieces('old'), 3);
  disk.endLater();
  file.write(pieces('new'), 3);
  return { disk, failed, file };
}

test('a full disk drops the new checkpoint, and does not fail the store', () => {
  const { disk, failed, file } = writing();
  disk.isFull = () => true;
  disk.endLater();
  expect([disk.allNames(), file.isWriting, file.bytes]).toEqual([['pairs'], false, 35]);
  expect([String(file.read()), failed.mock.calls]).toEqual(['old', []]);
});

test('a failed sync fails the store, and leaves the old checkpoint', () => {
  const { disk, failed, file } = writing();
  disk.beforeLater = () => {
    throw new Error('EIO');
  };
  disk.endLater();
  expect([String(file.read()), failed.mock.calls]).toEqual(['old', [[new Error('EIO')]]]);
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
