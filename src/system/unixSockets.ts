import { once } from 'node:events';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { StartError, toError } from '../shared/errors';
import type { SocketKind } from './SocketKind';
import { unshared } from './unshared';

/** The greatest length in bytes of a Unix socket's path that all systems accept (Linux 107, macOS 103). */
const SOCKET_PATH_BYTES_MAX = 100;

/** The sockets of Linux and macOS. The kernel checks a client's access to the file. */
export const unixSockets: SocketKind = {
  listen: (server, directory, name, serve) =>
    withShortPath(directory, name, async (path) => {
      server.on('connection', serve).listen(unshared({ path }));
      await once(server, 'listening');
    }),

  connect: (directory, name) =>
    withShortPath(directory, name, async (path) => {
      const socket = connect(path);
      await once(socket, 'connect');
      return socket;
    }),

  async probe(directory, name) {
    (await this.connect(directory, name)).destroy();
  },

  isSocket: (stats) => stats.isSocket(),
};

/**
 * Passes `use` a socket's path in a form that fits the system's length limit. If the direct path is too long,
 * this is a path through a temporary link to the directory, which is removed when `use` has ended.
 */
async function withShortPath<T>(
  directory: string,
  name: string,
  use: (path: string) => Promise<T>,
): Promise<T> {
  const path = join(directory, name);
  if (fits(path)) return use(path);
  const folder = folderForLink(directory, name);
  try {
    symlinkSync(resolve(directory), linkIn(folder));
    return await use(join(linkIn(folder), name));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Makes a folder in TMPDIR. If that is missing, read-only or too long, it makes one in /tmp.
 *
 * @throws StartError STORE_FAILED when neither works.
 */
function folderForLink(directory: string, name: string): string {
  const reasons: string[] = [];
  for (const parent of new Set([tmpdir(), '/tmp'])) {
    const prefix = join(parent, 'lock-');
    try {
      if (fits(join(linkIn(`${prefix}XXXXXX`), name))) return mkdtempSync(prefix);
      reasons.push(`${parent} is too long`);
    } catch (thrown) {
      reasons.push(toError(thrown).message);
    }
  }
  throw new StartError(
    'STORE_FAILED',
    `the path ${directory} is too long for a socket, and no temporary link to it can be made (${reasons.join('; ')}): ` +
      'set TMPDIR to a short, writable directory, or choose a shorter DATA_DIR',
  );
}

function linkIn(folder: string): string {
  return join(folder, 'd');
}

function fits(path: string): boolean {
  return Buffer.byteLength(path) <= SOCKET_PATH_BYTES_MAX;
}
