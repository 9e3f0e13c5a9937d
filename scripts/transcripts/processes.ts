import { execFileSync, spawnSync } from 'node:child_process';

/** Lists processes, and ends those that run in the terminals of tmux. */

/** How long killed processes may take to end, ms. Only one that hangs in the kernel takes longer. */
const END_MS_MAX = 60_000;

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
}

/** The children of a process, each followed by all below it. */
export function processesBelow(top: number, all = runningProcesses()): Process[] {
  return all
    .filter(({ parent }) => parent === top)
    .flatMap((child) => [child, ...processesBelow(child.pid, all)]);
}

/**
 * Ends a server of tmux, and returns when nothing runs in its terminals. tmux itself only hangs up. A node then still
 * writes while it stops, so its folder could not be removed.
 */
export function endTmux(socket: string): void {
  const tmux = (...words: string[]) => spawnSync('tmux', ['-S', socket, ...words], { encoding: 'utf8' });
  const server = Number(tmux('display-message', '-p', '#{pid}').stdout);
  let left = server > 0 ? processesBelow(server).map(({ pid }) => pid) : [];
  const deadline = performance.now() + END_MS_MAX;
  while (left.length > 0) {
    if (performance.now() > deadline)
      throw new Error(`kill -9 does not end the processes ${left.join(', ')}`);
    // The shell's kill goes on when one of them has ended by itself.
    spawnSync('sh', ['-c', `kill -9 ${left.join(' ')}`]);
    const running = new Set(runningProcesses().map(({ pid }) => pid));
    left = left.filter((pid) => running.has(pid));
  }
  tmux('kill-server');
}

/** Without zombies. The ps of Linux and that of macOS have these columns. */
export function runningProcesses(): Process[] {
  const columns = ['pid=', 'ppid=', 'stat=', 'args='].flatMap((column) => ['-o', column]);
  const rows = execFileSync('ps', ['-A', '-ww', ...columns], { encoding: 'utf8', maxBuffer: Infinity });
  return [...rows.matchAll(/^ *(\d+) +(\d+) +[^Z ]\S* +(.*)$/gm)].map(([, pid, parent, command = '']) => ({
    pid: Number(pid),
    parent: Number(parent),
    command,
  }));
}
