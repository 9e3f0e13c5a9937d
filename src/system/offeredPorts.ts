/**
 * Default ports, which no user chose. The demo cluster serves HTTP on such ports, and a user may give the
 * same ports to another cluster. Then the demo cluster gives them up. A process that listens on a default
 * port "offers" the port: it also listens on a Unix socket in a folder of this user. A process that finds its
 * own port taken "claims" the port: it connects to that socket, and the first process frees the port. A port
 * that a user chose is never offered.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { lstatSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isPrivate } from './files';
import { errorOf, codeOf } from './systemErrors';
import { unshared } from './unshared';

/**
 * How long, in ms, a start waits for another process to release a port that it uses only by default. That
 * takes a few ms.
 */
const PORT_LEFT_MS_MAX = 1000;

/**
 * The mode of the folder with the sockets of offered ports. Only its owner may enter, because any process
 * that enters can make a node give up its default port.
 */
const FOLDER_MODE = 0o700;

/**
 * Lets another process take over this port with {@link claimPort}, until the returned function is called.
 * `leave` must stop listening on the port before it resolves. This does nothing if the user's folder for the
 * sockets cannot be made.
 */
export async function offerPort(port: number, leave: () => Promise<void>): Promise<() => void> {
  const folder = sharedFolder();
  if (folder === null) return () => undefined;
  const path = join(folder, `${port}-${process.pid}-${randomBytes(4).toString('hex')}.sock`);
  let leaving: Promise<void> | null = null;
  const server = createServer((socket) => {
    socket.on('error', () => undefined).resume();
    // If `leave` fails, the port stays taken, and the other process reports that.
    leaving ??= leave()
      .catch(() => undefined)
      .finally(end);
    void leaving.then(() => socket.end());
  });
  const end = (): void => {
    errorOf(() => rmSync(path, { force: true }));
    server.close();
  };
  try {
    removeOffersOfTheDead(folder);
    server.listen(unshared({ path })).unref();
    await once(server, 'listening');
    // An accept that fails (no file descriptors left) must not end this process.
    server.on('error', () => undefined);
  } catch {
    end();
  }
  return end;
}

/**
 * Requests all processes that have called {@link offerPort} for this port to free it. Returns whether one has
 * freed it or is dead: then another try to listen may succeed.
 */
export async function claimPort(port: number): Promise<boolean> {
  const folder = sharedFolder();
  if (folder === null) return false;
  try {
    const offers = readdirSync(folder).filter((name) => name.startsWith(`${port}-`));
    const ended = await Promise.all(offers.map((name) => endOffer(join(folder, name))));
    return ended.includes(true);
  } catch {
    // The port stays taken, and the caller reports that.
    return false;
  }
}

/**
 * Requests the process behind this socket to free its port. Returns true when that process has freed the port
 * or is dead, false when it does not answer in time.
 */
async function endOffer(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    socket.resume();
    await once(socket, 'end', { signal: AbortSignal.timeout(PORT_LEFT_MS_MAX) });
    return true;
  } catch (thrown) {
    const code = codeOf(thrown);
    if (code === 'ECONNREFUSED') rmSync(path, { force: true });
    return code !== 'ABORT_ERR';
  } finally {
    socket.destroy();
  }
}

/** Removes the sockets of dead processes. A process that is killed by SIGKILL leaves them behind. */
function removeOffersOfTheDead(folder: string): void {
  for (const name of readdirSync(folder)) {
    const [, pid] = name.split('-');
    if (errorOf(() => process.kill(Number(pid), 0)) !== null) rmSync(join(folder, name), { force: true });
  }
}

/**
 * This user's folder for the sockets of offered ports, which is made if it is missing. Null if it cannot be
 * made, or if other users can enter it.
 */
function sharedFolder(): string | null {
  const user = process.geteuid?.();
  // Windows has no Unix sockets, and no numeric user ids.
  if (user === undefined) return null;
  const folder = join(tmpdir(), `mokka-cluster-${user}`);
  try {
    mkdirSync(folder, { recursive: true, mode: FOLDER_MODE });
    const there = lstatSync(folder);
    return there.isDirectory() && isPrivate(there) ? folder : null;
  } catch {
    return null;
  }
}
