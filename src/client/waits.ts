/** Timers and listeners, as all waits of the client need them. */
import { TIMER_MS_MAX } from './clientLimits';

/**
 * The longest extension of a timeout, ms. If a timeout has passed while the process was suspended or blocked,
 * the wait is extended by that delay, so that responses which arrived meanwhile can be read.
 */
export const CLIENT_WAKE_MS_MAX = 1_000;

/** Removes a timer or a listener. It may be called again. */
export type Cancel = () => void;

export const NOTHING: Cancel = () => undefined;

/**
 * The abort reason for signals that no caller sees. Without a reason, each abort would make an error with a
 * stack trace.
 */
export const ENDED = 'ended';

const listeners = new WeakMap<AbortSignal, { readonly all: Set<() => void>; readonly callAll: () => void }>();

/**
 * Calls `listener` when the signal is aborted. All waits share one listener of a signal: Node.js warns of
 * more than ten.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): Cancel {
  if (signal == null) return NOTHING;
  let known = listeners.get(signal);
  if (known === undefined) {
    const all = new Set<() => void>();
    listeners.set(signal, (known = { all, callAll: () => all.forEach((each) => each()) }));
  }
  const { all, callAll } = known;
  if (all.size === 0) signal.addEventListener('abort', callAll);
  all.add(listener);
  return () => {
    if (all.delete(listener) && all.size === 0) signal.removeEventListener('abort', callAll);
  };
}

/**
 * Calls `giveUp` after this time. If the timer comes late, the process was blocked or suspended, and an
 * answer may have arrived meanwhile. So the wait then goes on for a moment.
 */
export function onTimeout(ms: number, giveUp: () => void): Cancel {
  if (!(ms <= TIMER_MS_MAX)) return NOTHING;
  const dueAt = performance.now() + ms;
  let timer = setTimeout(() => {
    const more = timeToWake(dueAt);
    if (more === 0) giveUp();
    else timer = setTimeout(giveUp, more);
  }, Math.ceil(ms));
  // Node.js has a list of timers for each duration. It would remove and rebuild that list for each request,
  // unless the timer is unreferenced.
  return () => clearTimeout(unreferenced(timer));
}

/** Calls `work` after this time, but does not keep the process alive for it. */
export function inBackground(ms: number, work: () => void): Cancel {
  const timer = unreferenced(setTimeout(work, ms));
  return () => clearTimeout(timer);
}

/** Calls `unref` on a timer that has it. The timers of browsers are numbers. */
function unreferenced<Timer extends { unref?(): unknown } | undefined>(timer: Timer): Timer {
  timer?.unref?.();
  return timer;
}

/**
 * How long, in ms, to extend a timeout that was due at `dueAt`. A process that was suspended can then read
 * what has arrived meanwhile.
 */
export function timeToWake(dueAt: number): number {
  return Math.max(0, Math.min(CLIENT_WAKE_MS_MAX, Math.floor(performance.now() - dueAt)));
}

/** One function that cancels all of these. */
export function together(...cancels: Cancel[]): Cancel {
  return () => cancels.forEach((cancel) => cancel());
}

/** Resolves after this time, or when a signal is aborted. */
export async function wait(ms: number, ...signals: (AbortSignal | undefined)[]): Promise<void> {
  if (signals.some((signal) => signal?.aborted === true)) return;
  const { promise: ended, resolve: end } = Promise.withResolvers<void>();
  const timer = setTimeout(end, ms);
  const cancel = together(...signals.map((signal) => onAbort(signal, end)));
  await ended;
  clearTimeout(timer);
  cancel();
}

/** Resolves when `work` does, after this time, or when the signal is aborted. */
export function waitAtMost(ms: number, work: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      cancel();
      resolve();
    };
    const cancel = together(onTimeout(ms, end), onAbort(signal, end));
    void work.then(end);
  });
}

/** Waits for what a program's callback has returned, until the signal is aborted. @throws its rejection */
export async function awaitUnlessAborted(returned: unknown, signal: AbortSignal): Promise<void> {
  const result = Promise.resolve(returned);
  const settled = result.then(NOTHING, NOTHING);
  if (!signal.aborted) await waitAtMost(Infinity, settled, signal);
  if (!signal.aborted) await result;
}

/** Whether a value has `then`. A promise of a library or another realm counts too. */
export function isPromise<Result>(given: Result | PromiseLike<Result>): given is PromiseLike<Result> {
  return typeof (given as Partial<PromiseLike<Result>> | null | undefined)?.then === 'function';
}
