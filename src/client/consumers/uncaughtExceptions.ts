/**
 * Many programs answer an uncaught exception with an orderly stop. That stop must not look like a deploy, or
 * the event that has caused the exception is never found.
 */
import { runtime } from '../transports/Transport';
import { CRASH_STOP_MS } from './consumerLimits';

/** The abort reason of such a stop. */
export const CRASHED = 'crashed';

/** All copies of this package share one listener, since Node.js warns of more than ten. Keep the field. */
const LAST = Symbol.for('mokka-cluster:last uncaught exception');

interface LastException {
  /** Monotonic ms. */
  at: number;
}

/** Begins to watch. The result says whether the process has just had an uncaught exception. */
export function watchUncaught(): () => boolean {
  const last = ((globalThis as { [LAST]?: LastException })[LAST] ??= listen());
  return () => performance.now() - last.at <= CRASH_STOP_MS;
}

/** A monitor does not change whether the process ends. Unhandled rejections have no monitor of their own. */
function listen(): LastException {
  const last = { at: -Infinity };
  runtime().on?.('uncaughtExceptionMonitor', () => (last.at = performance.now()));
  return last;
}
