/**
 * Reads data of processes from /proc. Other systems than Linux have no such files. There the results are
 * null, and callers do without them.
 */
import { existsSync, readFileSync } from 'node:fs';
import { IS_WINDOWS } from './platform';

/**
 * The content of a process's file, such as `status`, with one Latin-1 character for each byte; null when it
 * cannot be read.
 */
export function processFile(pid: number | 'self', name: string): string | null {
  return readOr(pid, name, () => null);
}

/** The environment variables with which a process was started, as `NAME=value`. */
export function environmentOf(pid: number): readonly string[] | null {
  return processFile(pid, 'environ')?.split('\0') ?? null;
}

/** The bytes of this process's own command line. */
export function ownCommandLine(): Buffer | null {
  const text = processFile('self', 'cmdline');
  return text === null ? null : Buffer.from(text, 'latin1');
}

/**
 * The parent of a process; 0 when the process has ended. null when it cannot be read, for instance without
 * free file descriptors.
 */
export function parentOf(pid: number): number | null {
  // Windows keeps the pid of a parent that has ended.
  if (pid === process.pid) return IS_WINDOWS && !isRunning(process.ppid) ? 0 : process.ppid;
  const stat = readOr(pid, 'stat', (code) => (code === 'ENOENT' || code === 'ESRCH' ? 'ended' : null));
  if (stat === null) return null;
  if (stat === 'ended') return existsSync('/proc/self') ? 0 : null;
  // The format is "pid (name) state ppid …", and the name may contain any character.
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[1]);
}

/** Whether a process with this pid exists, including other users' processes. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function readOr<T>(
  pid: number | 'self',
  name: string,
  otherwise: (code: string | undefined) => T,
): string | T {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch (error) {
    return otherwise((error as NodeJS.ErrnoException).code);
  }
}
