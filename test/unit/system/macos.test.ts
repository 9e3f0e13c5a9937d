import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, utimesSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { DirectoryLock } from '../../../src/storage/directory/DirectoryLock';
import { localSockets } from '../../../src/system/localSockets';
import { newDirectory } from '../storage/durable/directories';
import { makeDirectory } from '../../../src/storage/directory/durableFile';

jest.mock('../../../src/system/platform', () => ({ IS_MACOS: true, IS_WINDOWS: false }));

/** A directory with the lock of this process, which refuses connections as a full backlog does on macOS. */
async function refusingLock(pid: number): Promise<{ directory: string; path: string }> {
  const directory = newDirectory();
  makeDirectory(directory);
  const path = join(directory, `lock-${pid}-${'0'.repeat(16)}.sock`);
  const server = createServer();
  await localSockets.listen(server, directory, 'new', () => undefined);
  renameSync(join(directory, 'new'), path);
  await once(server.close(), 'close');
  return { directory, path };
}

describe('on macOS, a lock that refuses connections', () => {
  test('holds while its process runs', async () => {
    const { directory } = await refusingLock(process.pid);
    await expect(DirectoryLock.check(directory)).rejects.toMatchObject({ code: 'DATA_LOCKED' });
  });

  test('is free when its process has ended', async () => {
    const { directory } = await refusingLock(spawnSync('true').pid);
    await expect(DirectoryLock.check(directory)).resolves.toBeUndefined();
  });

  test('is free when it is from before the last boot, although a process has its pid', async () => {
    const { directory, path } = await refusingLock(process.pid);
    utimesSync(path, 1, 1);
    await expect(DirectoryLock.check(directory)).resolves.toBeUndefined();
  });
});
