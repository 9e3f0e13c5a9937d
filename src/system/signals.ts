import type { ChildProcess } from 'node:child_process';
import { IS_WINDOWS } from './platform';

/** Windows has no SIGTERM: there Node.js kills the process at once. This IPC message replaces it. */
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
