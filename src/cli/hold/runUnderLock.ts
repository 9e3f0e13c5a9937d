import { HOLD_KILL_PART, HOLD_LEFT_MS_MAX, HOLD_LEFT_POLL_MS } from '../../limits/hold';
import type { ProcessGroup } from '../../system/ProcessGroup';
import { STOP_SIGNALS } from '../../system/signals';

const PASSED_SIGNALS = [...STOP_SIGNALS, 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

/**
 * Starts a command, and waits until its whole process group has ended. It passes signals on to the group, and
 * kills it if the lock is lost.
 *
 * @param lost is aborted when the lock is lost; it must not be aborted yet
 * @returns the command's exit status, or null if the lock was lost before it ended
 * @throws the error of a command that cannot be started
 */
export async function runUnderLock(
  start: () => ProcessGroup,
  lost: AbortSignal,
  ttlMs: number,
): Promise<number | null> {
  let group: ProcessGroup | undefined;
  let killTimer: NodeJS.Timeout | undefined;
  let hasSentTerm = false;
  const pass = (signal: NodeJS.Signals): void => {
    hasSentTerm ||= signal === 'SIGTERM';
    group?.send(signal);
  };
  const terminate = (): void => {
    // Many programs skip their cleanup at a second SIGTERM.
    if (!hasSentTerm) pass('SIGTERM');
  };
  const onLost = (): void => {
    terminate();
    killTimer = setTimeout(() => pass('SIGKILL'), ttlMs * HOLD_KILL_PART);
  };
  const ignore = (): void => undefined;
  for (const signal of PASSED_SIGNALS) process.on(signal, pass);
  // Ctrl-Z is ignored. It would suspend only this process: the command would go on, and nobody would renew
  // its lock.
  process.on('SIGTSTP', ignore);
  lost.addEventListener('abort', onLost);
  try {
    group = start();
    const status = await group.exited;
    const isLost = lost.aborted;
    terminate();
    const endsAt = performance.now() + HOLD_LEFT_MS_MAX;
    while (group.isRunning && performance.now() < endsAt)
      await new Promise((resolve) => setTimeout(resolve, HOLD_LEFT_POLL_MS));
    return isLost ? null : status;
  } finally {
    group?.end();
    clearTimeout(killTimer);
    lost.removeEventListener('abort', onLost);
    for (const signal of PASSED_SIGNALS) process.off(signal, pass);
    process.off('SIGTSTP', ignore);
  }
}
