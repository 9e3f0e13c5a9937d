import fs from 'node:fs';
import promises from 'node:fs/promises';
import { diskUse } from '../../../../src/metrics/NodeMetrics';
import { DiskSpaceMonitor } from '../../../../src/storage/room/DiskSpaceMonitor';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { type DiskSpace, diskSpaceNow } from '../../../../src/storage/room/diskSpace';

const MiB = 1024 * 1024;

let directory: string;
beforeEach(() => (directory = temporaryFolder()));
afterEach(() => {
  jest.restoreAllMocks();
});

/** From now on every disk has 1000 blocks, and 10 of them are free. */
function pretend(fields: { bsize: number; frsize: number }): void {
  const blocks = { blocks: 1000, bfree: 20, bavail: 10 };
  const disk = fs.statfsSync(directory);
  Object.assign(disk, blocks, fields);
  jest.spyOn(fs, 'statfsSync').mockReturnValue(disk);
  jest.spyOn(promises, 'statfs').mockResolvedValue(disk);
}

test('the store, the conversion and the metrics count blocks by frsize, and not by bsize', async () => {
  const bytes = 512;
  pretend({ bsize: MiB, frsize: bytes });
  const space = await new Promise<DiskSpace>((resolve) => {
    const monitor = DiskSpaceMonitor.start(directory, {
      room: 'some',
      lookedAt: (disk) => {
        monitor.stop();
        resolve(disk);
        return 0;
      },
    });
  });
  expect(space).toEqual({ freeBytes: 10 * bytes, sizeBytes: 1000 * bytes });
  expect(diskSpaceNow(directory).freeBytes).toBe(10 * bytes);
  expect((await diskUse(directory)).freeBytes).toBe(10 * bytes);
});
