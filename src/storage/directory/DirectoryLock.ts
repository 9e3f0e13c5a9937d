import { randomBytes, randomInt } from 'node:crypto';
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { StartError, toError } from '../../shared/errors';
import { localSockets, mayBeOverloaded } from '../../system/localSockets';
import { isRunning } from '../../system/processes';
import { errorOf } from '../../system/systemErrors';

/**
 * Tries to lock a data directory before the start fails. Two processes that start at once both step back and
 * try again.
 */
const LOCK_TRIES_MAX = 5;

/**
 * The longest pause, in ms, between two attempts to lock a data directory; each pause is random. A process
 * that is just ending has this time to release the lock.
 */
const LOCK_RETRY_MS_MAX = 100;

const LOCK_NAME = /^lock-(\d+)-[0-9a-f]{16}\.sock$/;

/**
 * The socket names of this process's locks. The pid in a name does not identify them, because a process in
 * another container may have the same pid.
 */
const ownNames = new Set<string>();

/**
 * Prevents a second process from using a directory while this one lives. The kernel holds the lock, so kill
 * -9 leaves no lock behind. Node.js has no flock, so sockets are used.
 *
 * Each process listens on a socket with a unique name in the directory, and then checks the other sockets
 * there. If a connection succeeds, that process lives. If it is refused, that process is dead, and its socket
 * is removed. Names are never reused, so the socket of a living process cannot be removed by mistake. If two
 * processes start at once, at least one sees the other and backs off. If both do, each tries again after a
 * random pause.
 */
export class DirectoryLock {
  private constructor(
    private readonly server: Server,
    private readonly path: string,
  ) {}

  /** @throws StartError DATA_LOCKED when a living process uses the directory. */
  static async acquire(directory: string): Promise<DirectoryLock> {
    for (let tries = 1; ; tries += 1) {
      const lock = await DirectoryLock.announce(directory);
      try {
        const other = await findLockingProcess(directory, lock.path);
        if (other === null) return lock;
        if (tries === LOCK_TRIES_MAX) throw locked(directory, other);
      } catch (error) {
        lock.release();
        throw error;
      }
      lock.release();
      await pause(randomInt(LOCK_RETRY_MS_MAX));
    }
  }

  /** Checks the lock without taking it. @throws StartError DATA_LOCKED as {@link acquire} */
  static async check(directory: string): Promise<void> {
    for (let tries = 1; existsSync(directory); tries += 1) {
      const other = await findLockingProcess(directory, '');
      if (other === null) return;
      if (tries === LOCK_TRIES_MAX) throw locked(directory, other);
      await pause(randomInt(LOCK_RETRY_MS_MAX));
    }
  }

  /** Releases the lock. Further calls do nothing. */
  release(): void {
    // A failed removal does no harm: the socket file locks nothing once its server is closed.
    errorOf(() => rmSync(this.path, { force: true }));
    ownNames.delete(basename(this.path));
    this.server.close();
  }

  /**
   * Creates this process's lock socket. It listens under a temporary name first, because a socket that does
   * not listen yet looks like that of a dead process.
   */
  private static async announce(directory: string): Promise<DirectoryLock> {
    const name = `lock-${process.pid}-${randomBytes(8).toString('hex')}.sock`;
    const path = join(directory, name);
    const server = createServer().unref();
    // When an accept fails, as without free file descriptors, the process that checks this lock gets no
    // answer. Without this listener, this process would end.
    server.on('error', () => undefined);
    try {
      await localSockets.listen(server, directory, `${name}.new`, (client) => client.destroy());
      renameSync(`${path}.new`, path);
    } catch (error) {
      server.close();
      throw error;
    }
    ownNames.add(name);
    return new DirectoryLock(server, path);
  }
}

/**
 * The pid of the process that uses the directory, according to the names of the sockets there; null: none
 * does.
 */
export function lockingPid(directory: string): string | null {
  for (const name of existsSync(directory) ? readdirSync(directory) : []) {
    const pid = LOCK_NAME.exec(name)?.[1];
    if (pid !== undefined && isRunning(Number(pid))) return pid;
  }
  return null;
}

interface LockingProcess {
  readonly pid: string;
  readonly isThisProcess: boolean;
}

/**
 * The living process that has another lock in the directory; null: none has. Sockets of dead processes are
 * removed.
 */
async function findLockingProcess(directory: string, own: string): Promise<LockingProcess | null> {
  for (const name of readdirSync(directory)) {
    const pid = LOCK_NAME.exec(name)?.[1];
    const path = join(directory, name);
    if (pid === undefined || path === own) continue;
    if ((await isListening(directory, name)) || mayBeOverloaded(path, Number(pid)))
      return { pid, isThisProcess: ownNames.has(name) };
    rmSync(path, { force: true });
  }
  return null;
}

/**
 * Whether a process listens on a socket. Only the kernel's clear refusal means no. Any other error of the
 * system counts as yes, which is the safe side.
 */
async function isListening(directory: string, name: string): Promise<boolean> {
  try {
    await localSockets.probe(directory, name);
    return true;
  } catch (thrown) {
    if (thrown instanceof StartError) throw thrown;
    const { code }: NodeJS.ErrnoException = toError(thrown);
    return code !== 'ECONNREFUSED' && code !== 'ENOENT';
  }
}

function locked(directory: string, { pid, isThisProcess }: LockingProcess): StartError {
  const user = isThisProcess ? 'another node of this process' : `another process (pid ${pid})`;
  return new StartError(
    'DATA_LOCKED',
    `the directory ${directory} is in use by ${user}: stop that one first, or choose another directory with DATA_DIR`,
  );
}
