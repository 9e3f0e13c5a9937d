import childProcess from 'node:child_process';
import fs from 'node:fs';
import promises from 'node:fs/promises';
import { diskUse } from '../../../../src/metrics/NodeMetrics';
import { diskSpaceNow } from '../../../../src/storage/room/diskSpace';
import { freeBytes, DiskSpaceMonitor } from '../../../../src/storage/room/DiskSpaceMonitor';
import type { DiskLook } from '../../../../src/storage/room/StoreRoom';
import { withLinuxFile } from '../../../support/processes/linuxOnly';
import { temporaryFolder } from '../../../support/temporaryFolder';

const MiB = 1024 * 1024;
const [EXT4, NFS, FUSE, FAKEOWNER] = [0xef53, 0x6969, 0x65735546, 0x6a656a63];

let directory: string;
beforeEach(() => (directory = temporaryFolder()));
afterEach(() => {
  jest.restoreAllMocks();
});

/** From now on every disk has 1000 blocks, and 10 of them are free. */
function pretend(fields: { type: number; bsize: number; frsize?: number }): void {
  const blocks = { blocks: 1000, bfree: 20, bavail: 10, frsize: undefined };
  const disk = fs.statfsSync(directory);
  Object.assign(disk, blocks, fields);
  jest.spyOn(fs, 'statfsSync').mockReturnValue(disk);
  jest.spyOn(promises, 'statfs').mockResolvedValue(disk);
}

/** `printed`: by the program stat; null: it is missing. */
function pretendStat(printed: string | null): jest.SpyInstance {
  return jest.spyOn(childProcess, 'execFileSync').mockImplementation(() => {
    if (printed === null) throw new Error('ENOENT');
    return printed;
  });
}

test.each([
  ['frsize, where Node.js has it', { type: FUSE, bsize: MiB, frsize: 512 }, null, 512],
  ['a usual bsize', { type: EXT4, bsize: 1024 }, '7\n', 1024],
  ['what stat prints for a shared folder', { type: FUSE, bsize: 2 * MiB }, '16384\n', 16384],
  ['what stat prints for NFS', { type: NFS, bsize: MiB }, `${MiB}\n`, MiB],
  ['4 KiB on virtiofs without stat', { type: FUSE, bsize: MiB }, null, 4096],
  ['4 KiB on fakeowner if stat prints no number', { type: FAKEOWNER, bsize: MiB }, '?\n', 4096],
  ['the large bsize of NFS without stat', { type: NFS, bsize: MiB }, null, MiB],
])('the store, the conversion and the metrics count blocks by %s', async (_what, fields, printed, bytes) => {
  pretend(fields);
  const stat = pretendStat(printed);
  const space = await new Promise<DiskLook>((resolve) => {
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
  expect(freeBytes(directory)).toBe(10 * bytes);
  expect((await diskUse(directory)).freeBytes).toBe(10 * bytes);
  expect(stat.mock.calls.length).toBeLessThanOrEqual(1);
});

withLinuxFile('/proc/self', 'the stat of Linux')('the real stat corrects a wrong bsize', () => {
  const { bsize } = fs.statfsSync(directory);
  pretend({ type: EXT4, bsize: 256 * MiB });
  expect(diskSpaceNow(directory).freeBytes).toBeLessThanOrEqual(10 * bsize);
});
