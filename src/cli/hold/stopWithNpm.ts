import { liveProcess } from '../../system/processes';
import { STOP_SIGNALS } from '../../system/signals';
import { chainToNpm, watchNpm } from '../../system/ProcessLife';

/**
 * Treats the end of the npm or npx that waits for this process as SIGTERM, because npm's shell passes no
 * signal on. A job that was started in the background, or in a session of its own, is meant to outlive npm.
 */
export function stopWithNpm(env: NodeJS.ProcessEnv): void {
  if (!runsUsInForeground(env['npm_lifecycle_script'] ?? '')) return;
  if (new Set(chainToNpm().flatMap((pid) => liveProcess(pid)?.session ?? [])).size > 1) return;
  let isStopping = false;
  // Ctrl-C reaches both npm and this process. A further signal would interrupt the command's cleanup.
  for (const signal of STOP_SIGNALS) process.once(signal, () => (isStopping = true));
  watchNpm(() => {
    if (!isStopping) process.emit('SIGTERM', 'SIGTERM');
  });
}

/**
 * Whether an npm script itself names this program, and has no `&` that starts a job in the background. The
 * script of npx is the name of its program.
 */
export function runsUsInForeground(script: string): boolean {
  const operators = script.replace(/\\.|'[^']*'|"[^"]*"|&&|[<>]&/g, '');
  return /mokka-?cluster/i.test(script) && !operators.includes('&');
}
