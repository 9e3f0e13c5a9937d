/**
 * Many programs answer an uncaught exception with an orderly stop. That stop must not look like a deploy, or
 * the event that has caused the exception is never found.
 */
import { runtime } from '../transports/Transport';
import type { Cancel } from '../waits';

/** All copies of this package share one monitor, since Node.js warns of more than ten. */
const LISTENERS = Symbol.for('mokka-cluster:listeners for uncaught exceptions');

/** Calls `listener` at each uncaught exception, before the program's own listeners. */
export function onUncaught(listener: () => void): Cancel {
  const listeners = uncaughtListeners();
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** The listeners of this process. */
export function uncaughtListeners(): Set<() => void> {
  return ((globalThis as { [LISTENERS]?: Set<() => void> })[LISTENERS] ??= startMonitor());
}

/** A monitor does not change whether the process ends. Unhandled rejections have no monitor of their own. */
function startMonitor(): Set<() => void> {
  const listeners = new Set<() => void>();
  runtime().on?.('uncaughtExceptionMonitor', () => listeners.forEach((listener) => listener()));
  return listeners;
}
