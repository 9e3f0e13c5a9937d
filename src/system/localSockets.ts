import { statSync } from 'node:fs';
import { uptime } from 'node:os';
import { NamedPipes } from './NamedPipes';
import { IS_MACOS, IS_WINDOWS } from './platform';
import { isRunning } from './processes';
import type { SocketKind } from './SocketKind';
import { unixSockets } from './unixSockets';

/** This system's sockets for the lock of a data directory, and for commands. */
export const localSockets: SocketKind = IS_WINDOWS ? new NamedPipes() : unixSockets;

/**
 * Whether a socket that has refused a connection may still have its server. macOS also refuses when too many
 * connections wait for a process that is suspended. A socket from before the last boot does not count, since
 * its pid may now be another process's.
 */
export function mayBeOverloaded(path: string, pid: number): boolean {
  if (!IS_MACOS || !isRunning(pid)) return false;
  const madeMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return madeMs > Date.now() - 1000 * uptime();
}
