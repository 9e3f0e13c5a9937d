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

/** The places in a script where `&` starts no job: after a backslash, in quotes, in `&&`, and in `2>&1`. */
const HARMLESS_AMPERSANDS = /\\.|'[^']*'|"[^"]*"|&&|[<>]&/g;

/**
 * Whether an npm script itself names this program, and starts no job in the background. The script of npx is
 * the name of its program.
 *
 * Only the script's text shows this. A shell marks a background job by ignoring SIGINT, which Node.js undoes
 * at its start, and by /dev/null as stdin, which a service or a CI job has too.
 */
export function runsUsInForeground(script: string): boolean {
  const namesUs = /mokka-?cluster/i.test(script);
  const startsJob = script.replace(HARMLESS_AMPERSANDS, '').includes('&');
  return namesUs && !startsJob;
}
