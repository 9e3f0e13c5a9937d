import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';
import { IS_WINDOWS } from './platform';

/** The IPC message that replaces SIGTERM on Windows, where Node.js would kill the process at once. */
const STOP_MESSAGE = 'stop';

/** Requests a clean stop from a child with an IPC channel. */
export function requestStop(child: ChildProcess): void {
  // The callback takes the error when the child has just ended.
  if (IS_WINDOWS) child.send(STOP_MESSAGE, () => undefined);
  else child.kill('SIGTERM');
}

/** Calls `listener` at SIGTERM, at Ctrl-C, and after {@link requestStop}. */
export function onStopSignal(listener: () => void): void {
  process.on('SIGTERM', listener).on('SIGINT', listener);
  if (IS_WINDOWS)
    process.on('message', (message) => {
      if (message === STOP_MESSAGE) listener();
    });
}

/**
 * After Ctrl-C, turns an exit with status 130 into termination by SIGINT. Otherwise a calling shell would go
 * on with its loop or script.
 */
export function mirrorInterrupt(): void {
  if (IS_WINDOWS) return;
  process.once('SIGINT', () =>
    process.once('exit', (status) => {
      if (status === statusOfSignal('SIGINT')) process.kill(process.pid, 'SIGINT');
    }),
  );
}

/** The exit status that a shell reports for a process which this signal has ended. */
export function statusOfSignal(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

/** The signals that ask a program to end. */
export const STOP_SIGNALS: readonly NodeJS.Signals[] = IS_WINDOWS
  ? ['SIGINT', 'SIGTERM', 'SIGBREAK']
  : ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
