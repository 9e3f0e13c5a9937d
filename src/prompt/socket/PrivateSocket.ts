import { chmodSync, lstatSync, mkdirSync, renameSync, rmdirSync, unlinkSync, type Stats } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { StartError, toError } from '../../shared/errors';
import { isPrivate } from '../../system/files';
import { localSockets } from '../../system/localSockets';
import { errorOf } from '../../system/systemErrors';

/** Only the owner may enter the directory in which a socket is made, and connect to the socket. */
const DIRECTORY_MODE = 0o700;
const SOCKET_MODE = 0o600;

/** The paths of this process's sockets. It has locked their directories, so nobody else has one there. */
const openPaths = new Set<string>();

/** A socket in a data directory, which only the directory's owner can open. */
export class PrivateSocket {
  // Half-open: a client may end its input and then read the answers.
  private readonly server = createServer({ allowHalfOpen: true });
  private readonly path: string;
  private listens = false;

  constructor(
    private readonly directory: string,
    private readonly name: string,
    clientsMax = Infinity,
  ) {
    this.path = join(directory, name);
    this.server.maxConnections = clientsMax;
    // When an accept fails, as without free file descriptors, that client gets no answer. Without this
    // listener, the node would end.
    this.server.on('error', () => undefined);
  }

  get isOpen(): boolean {
    return this.listens;
  }

  /** @throws StartError STORE_FAILED when the socket cannot be made. */
  async open(serve: (client: Socket) => void): Promise<void> {
    const { path } = this;
    if (openPaths.has(path))
      throw new StartError(
        'STORE_FAILED',
        `this process already listens on ${path}: close that socket first`,
      );
    openPaths.add(path);
    this.listens = true;
    try {
      await listenPrivately(this.server, this.directory, this.name, (client) => {
        client.on('error', () => undefined);
        // A client may have been in its handshake when the socket was closed.
        if (this.listens) serve(client);
        else client.destroy();
      });
    } catch (thrown) {
      openPaths.delete(path);
      this.listens = false;
      throw thrown;
    }
  }

  /** Accepts no more connections. Those that are open stay. */
  close(): void {
    if (!this.listens) return;
    this.listens = false;
    // If the socket's file cannot be removed, the next start replaces it.
    errorOf(() => removeSocket(this.path));
    openPaths.delete(this.path);
    this.server.close();
  }
}

/**
 * Makes a server listen on a socket, in a directory that this process has locked. As soon as a socket is
 * bound, every user may connect whom the umask allows. So it is bound in a separate directory that only the
 * owner may enter. It is renamed to its final path after its mode has been set. The socket of a dead process
 * is replaced. Anything else with that name is kept.
 *
 * @throws StartError STORE_FAILED when something else has the name, or the system refuses.
 */
async function listenPrivately(
  server: Server,
  directory: string,
  name: string,
  serve: (client: Socket) => void,
): Promise<void> {
  const path = join(directory, name);
  const folderName = `${name}.new`;
  const folder = join(directory, folderName);
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats !== undefined && !localSockets.isSocket(stats)) throw inTheWay(path, stats);
    clearLeftover(folder, name);
    mkdirSync(folder, { mode: DIRECTORY_MODE });
    try {
      await localSockets.listen(server, directory, join(folderName, name), serve);
      chmodSync(join(folder, name), SOCKET_MODE);
      renameSync(join(folder, name), path);
    } finally {
      clearLeftover(folder, name);
    }
  } catch (thrown) {
    server.close();
    if (thrown instanceof StartError) throw thrown;
    const cause = toError(thrown);
    throw new StartError(
      'STORE_FAILED',
      `cannot make ${path}, the socket for commands (${cause.message}): check that the directory is writable`,
      { cause },
    );
  }
}

/** Removes a socket, if there is one. Removes nothing else. */
function removeSocket(path: string): void {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats !== undefined && localSockets.isSocket(stats)) unlinkSync(path);
}

/**
 * Removes the directory that a killed process has left while it made a socket. It must belong to this user,
 * and contain only that socket or nothing.
 */
function clearLeftover(folder: string, name: string): void {
  const stats = lstatSync(folder, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (!stats.isDirectory() || !isPrivate(stats)) throw inTheWay(folder, stats);
  removeSocket(join(folder, name));
  try {
    rmdirSync(folder);
  } catch (cause) {
    throw inTheWay(folder, stats, { cause });
  }
}

function inTheWay(path: string, stats: Stats, options?: ErrorOptions): StartError {
  const kind = stats.isDirectory() ? 'directory' : stats.isSymbolicLink() ? 'symbolic link' : 'file';
  return new StartError(
    'STORE_FAILED',
    `${path} is a ${kind} where the node's command socket should be: move it away, then start again`,
    options,
  );
}
