import { environmentOf, parentOf } from '../../system/processes';

/** How often the node checks whether npm still runs, ms. */
const LOOK_MS = 500;

/**
 * Calls `onGone` when the npm that runs this process as a script has ended. npm passes a signal only to the shell
 * that it started, and that shell passes it to nobody. kill -9 is never passed on. Without this check, the node would
 * go on and keep its port. A process that npm has not started is not watched: a service under nohup or setsid is
 * meant to outlive its parent.
 */
export function watchNpm(onGone: () => void): void {
  if (process.env['npm_lifecycle_event'] === undefined) return;
  const chain = chainToNpm();
  setInterval(() => {
    if (!isUnbroken(chain)) onGone();
  }, LOOK_MS).unref();
}

/** The pids of this process, its parent and so on, up to npm. If they cannot be read, only the first two. */
function chainToNpm(): number[] {
  const script = `npm_lifecycle_event=${process.env['npm_lifecycle_event'] ?? ''}`;
  const chain = [process.pid, process.ppid];
  for (let last = process.ppid; isPartOf(script, last);) {
    const parent = parentOf(last);
    if (parent === null || parent <= 1) break;
    chain.push(parent);
    last = parent;
  }
  return chain;
}

/**
 * Whether each process of the chain still has the next one as its parent. Unreadable processes count as unchanged.
 */
function isUnbroken(chain: readonly number[]): boolean {
  return chain.slice(0, -1).every((pid, at) => {
    const parent = parentOf(pid);
    return parent === null || parent === chain[at + 1];
  });
}

/** Whether a process belongs to this npm script. npm itself does not. */
function isPartOf(script: string, pid: number): boolean {
  return environmentOf(pid)?.includes(script) === true;
}
