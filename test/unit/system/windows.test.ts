import { ChildProcess, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import promises from 'node:fs/promises';
import { join } from 'node:path';
import { requireOwnersAlone } from '../../../src/config/members/keyFile';
import { StartError } from '../../../src/shared/errors';
import {
  isPrivate,
  syncDirectory,
  syncDirectoryLater,
  syncFileLater,
  syncOpenDirectory,
} from '../../../src/system/files';
import { parentOf } from '../../../src/system/processes';
import { shellQuote, withVariables } from '../../../src/system/shell';
import { requestStop, onStopSignal } from '../../../src/system/signals';
import { home, newDirectory } from '../storage/durable/directories';

jest.mock('../../../src/system/platform', () => ({ IS_MACOS: false, IS_WINDOWS: true }));

afterEach(() => jest.restoreAllMocks());

describe('on Windows', () => {
  test('the sync of a directory touches nothing, and succeeds', async () => {
    const missing = newDirectory();
    syncDirectory(missing);
    await syncDirectoryLater(missing);
    const fsync = jest.spyOn(fs, 'fsync');
    expect(await new Promise((resolve) => syncOpenDirectory(0, resolve))).toBeNull();
    expect(fsync).not.toHaveBeenCalled();
  });

  test('the sync of a file opens it for writing, and keeps its content', async () => {
    const file = join(home, 'synced');
    fs.writeFileSync(file, 'content');
    const open = jest.spyOn(promises, 'open');
    await syncFileLater(file);
    expect([open.mock.calls, fs.readFileSync(file, 'utf8')]).toEqual([[[file, 'r+']], 'content']);
  });

  test('a file with mode 0666 counts as private, and may hold a key', () => {
    const stats = Object.assign(fs.statSync(home), { mode: 0o666 });
    expect(isPrivate(stats)).toBe(true);
    expect(() => requireOwnersAlone('key', stats, (why) => new StartError('BAD_KEY', why))).not.toThrow();
  });

  test('a child is not killed by requestStop, and stops only at that message', () => {
    const on = jest.spyOn(process, 'on').mockReturnThis();
    const stop = jest.fn();
    onStopSignal(stop);
    const receive = (message: unknown): void => {
      for (const [event, listener] of on.mock.calls) if (event === 'message') listener(message);
    };
    receive('another message');
    expect(stop).not.toHaveBeenCalled();

    const kill = jest.fn();
    requestStop(Object.assign(new ChildProcess(), { send: receive, kill }));
    expect(stop).toHaveBeenCalledTimes(1);
    expect(kill).not.toHaveBeenCalled();
  });

  test('the parent of this process is 0 once it has ended, although its number stays', () => {
    expect(parentOf(process.pid)).toBe(process.ppid);
    jest.replaceProperty(process, 'ppid', spawnSync('true').pid);
    expect(parentOf(process.pid)).toBe(0);
  });

  test('a printed command has the quotes of cmd.exe, and no space after a value', () => {
    expect(withVariables(`type ${shellQuote('C:\\my keys')}`, { INDEX: 0, DATA_DIR: 'C:\\a b' })).toBe(
      'set "INDEX=0" && set "DATA_DIR=C:\\a b" && type "C:\\my keys"',
    );
  });
});
