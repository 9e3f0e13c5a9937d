import { once } from 'node:events';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { StartError } from '../../../../src/shared/errors';
import { DirectoryLock } from '../../../../src/storage/directory/DirectoryLock';
import { localSockets } from '../../../../src/system/localSockets';
import { IS_MACOS } from '../../../../src/system/platform';
import { unless } from '../../../support/processes/disturbances';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { OWNER } from '../../../support/storage/owner';
import { holdStore, runStore } from '../storeProcess';
import { runs } from '../../../support/runs';
import { newDirectory, open, filledDirectory, refusal } from '../durable/directories';

describe('the lock', () => {
  test('refuses a second process, and the first keeps its store', async () => {
    const directory = newDirectory();
    const first = await open(directory);
    first.setMembership('voter');
    const { lines } = await runStore('open', [directory, directory]);
    const message =
      `the directory ${directory} is in use by another process (pid ${process.pid}): stop that one first, ` +
      'or choose another directory with DATA_DIR';
    const refused = { code: 'DATA_LOCKED', message, cause: null };
    expect(lines).toEqual([refused, refused]);
    first.append(buildLog(logs(1)), 1);
    first.close();
    expect(await runStore('read', [directory])).toMatchObject({ lines: [{ opened: true }] });
  });

  test('refuses a second store of this process, and names this process', async () => {
    const directory = newDirectory();
    const first = await open(directory);
    expect((await refusal(open(directory))).message).toContain('in use by another node of this process:');
    first.close();
  });

  test('is free once its holder was killed, and not while it is stopped', async () => {
    const directory = newDirectory();
    const holder = await holdStore(directory);
    const ended = once(holder, 'exit');
    try {
      holder.kill('SIGSTOP');
      expect((await refusal(open(directory))).code).toBe('DATA_LOCKED');
    } finally {
      holder.kill('SIGKILL');
      await ended;
    }
    expect(sockets(directory)).toHaveLength(1);
    const store = await open(directory);
    expect(sockets(directory)).toHaveLength(1);
    store.close();
    expect(sockets(directory)).toEqual([]);
  });

  test('is granted to at most one of many that start at once', async () => {
    const directory = newDirectory();
    for (let round = 0; round < runs(10, 3); round += 1) {
      const stores = await Promise.allSettled(Array.from({ length: 4 }, () => open(directory)));
      const opened = stores.filter((result) => result.status === 'fulfilled');
      expect(opened.length).toBeLessThanOrEqual(1);
      for (const { value } of opened) value.close();
    }
    (await open(directory)).close();
  });

  test('works in a directory whose path is too long for a socket', async () => {
    const directory = join(newDirectory(), 'long'.repeat(40));
    const store = await open(directory);
    expect((await refusal(open(directory))).code).toBe('DATA_LOCKED');
    store.close();
    (await open(directory)).close();
  });

  test('is seen through another path to the same directory', async () => {
    const directory = newDirectory();
    const store = await open(directory);
    const link = newDirectory();
    symlinkSync(directory, link);
    expect((await refusal(open(link))).code).toBe('DATA_LOCKED');
    store.close();
  });

  test('is released by an open that fails', async () => {
    const directory = await filledDirectory();
    await refusal(open(directory, { ...OWNER, publicKey: 'other' }));
    (await open(directory)).close();
  });
});

function sockets(directory: string): string[] {
  return readdirSync(directory).filter((name) => name.includes('.sock'));
}

describe('a lock with the pid of a running process, whose probe fails', () => {
  afterEach(() => jest.restoreAllMocks());

  function failingWith(error: Error): string {
    const directory = newDirectory();
    mkdirSync(directory);
    writeFileSync(join(directory, `lock-${process.pid}-${'0'.repeat(16)}.sock`), '');
    jest.spyOn(localSockets, 'probe').mockRejectedValue(error);
    return directory;
  }

  test.each([
    [
      'with a full backlog, still counts as held',
      Object.assign(new Error('full'), { code: 'EAGAIN' }),
      'DATA_LOCKED',
    ],
    [
      'for lack of TMPDIR, is kept and the cause is reported',
      new StartError('STORE_FAILED', 'set TMPDIR'),
      'STORE_FAILED',
    ],
  ])('%s', async (_how, error, code) => {
    const directory = failingWith(error);
    await expect(DirectoryLock.check(directory)).rejects.toMatchObject({ code });
    expect(sockets(directory)).toHaveLength(1);
  });

  unless(IS_MACOS ? 'a refusal says less on macOS' : null)(
    'with a refusal, is removed: the pid was used again',
    async () => {
      const directory = failingWith(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }));
      await DirectoryLock.check(directory);
      expect(sockets(directory)).toEqual([]);
    },
  );
});
