/**
 * Reads data of processes from /proc. Other systems than Linux have no such files. There the results are
 * null, and callers do without them.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { IS_WINDOWS } from './platform';
import { codeOf, errorOf } from './systemErrors';

/**
 * How often /proc is listed at most to find the processes of a session. One listing misses the child of a
 * process that forks and ends meanwhile. On a busy machine, every listing has new processes.
 */
const SESSION_LISTINGS_MAX = 10;

/**
 * Options of `spawn` that give the child a session of its own, which no signal of the terminal reaches.
 * Windows has no such sessions.
 */
export const OWN_SESSION = { detached: !IS_WINDOWS };

export interface LiveProcess {
  readonly pid: number;
  readonly name: string;
  readonly group: number;
  readonly session: number;
}

/**
 * The content of a process's file, such as `status`, with one Latin-1 character for each byte; null when it
 * cannot be read.
 */
export function processFile(pid: number | 'self', name: string): string | null {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return null;
  }
}

/** The environment variables with which a process was started, as `NAME=value`. */
export function environmentOf(pid: number): readonly string[] | null {
  return processFile(pid, 'environ')?.split('\0') ?? null;
}

/**
 * The parent of a process; 0 when the process has ended. null when it cannot be read, for instance without
 * free file descriptors.
 */
export function parentOf(pid: number): number | null {
  // Windows keeps the pid of a parent that has ended.
  if (pid === process.pid) return IS_WINDOWS && !isRunning(process.ppid) ? 0 : process.ppid;
  try {
    return parseStat(readFileSync(`/proc/${pid}/stat`, 'latin1')).parent;
  } catch (thrown) {
    return ['ENOENT', 'ESRCH'].includes(codeOf(thrown)) && existsSync('/proc/self') ? 0 : null;
  }
}

/** A process; null when it cannot be read, or has ended. A zombie has ended. */
export function liveProcess(pid: number): LiveProcess | null {
  const stat = processFile(pid, 'stat');
  const parsed = stat === null ? null : parseStat(stat);
  return parsed?.isZombie === false ? parsed : null;
}

/** Whether /proc exists, and has the pids that this process uses. That of another pid namespace has not. */
export function canListProcesses(): boolean {
  return processFile('self', 'stat')?.startsWith(`${process.pid} `) === true;
}

/** The live processes of a session; null when processes cannot be listed. */
export function processesOfSession(session: number): LiveProcess[] | null {
  if (!canListProcesses()) return null;
  const seen = new Map<number, LiveProcess | null>();
  try {
    for (let listing = 0; listing < SESSION_LISTINGS_MAX; listing++) {
      const pids = readdirSync('/proc').map(Number);
      const added = pids.filter((pid) => pid > 0 && !seen.has(pid));
      if (added.length === 0) break;
      for (const pid of added) seen.set(pid, liveProcess(pid));
    }
  } catch {
    return null;
  }
  return [...seen.values()].filter((each): each is LiveProcess => each?.session === session);
}

/** Parses "pid (name) state parent group session …". The name may contain any character. */
function parseStat(stat: string): LiveProcess & { parent: number; isZombie: boolean } {
  const nameEnd = stat.lastIndexOf(')');
  const { 0: state, 1: parent, 2: group, 3: session, 17: threads } = stat.slice(nameEnd + 2).split(' ');
  return {
    pid: parseInt(stat, 10),
    name: Buffer.from(stat.slice(stat.indexOf('(') + 1, nameEnd), 'latin1').toString(),
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    // The state is that of the main thread, which can end before the others.
    isZombie: state === 'Z' && Number(threads) <= 1,
  };
}

/** Whether a process with this pid exists, including other users' processes. */
export function isRunning(pid: number): boolean {
  const error = errorOf(() => process.kill(pid, 0));
  return error === null || codeOf(error) === 'EPERM';
}
