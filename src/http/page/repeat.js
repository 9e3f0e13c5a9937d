/** Repeats requests, with longer pauses after failures. */

/** How often the node's state is polled, ms. */
const POLL_MS = 1000;
/** The first pause before a lost node is tried again, ms. It doubles with each failure. */
export const PAUSE_MS_MIN = 1000;

/** The longest pause before a lost node is tried again, ms. */
const PAUSE_MS_MAX = 15_000;

/** @param {number} ms @param {AbortSignal} [signal] ends the pause early */
export function pause(ms, signal) {
  return new Promise((resolve) => {
    setTimeout(resolve, ms);
    signal?.addEventListener('abort', resolve);
  });
}

/**
 * Repeats an action until the signal ends it, but not while the page is hidden. When it fails, reports why,
 * and makes longer and longer pauses.
 *
 * @param {AbortSignal} signal
 * @param {() => Promise<void>} once
 * @param {(thrown: unknown) => void} onFailure
 */
export async function repeat(signal, once, onFailure) {
  let wait = PAUSE_MS_MIN;
  while (!signal.aborted) {
    try {
      if (!document.hidden) await once();
      wait = PAUSE_MS_MIN;
      await pause(POLL_MS);
    } catch (thrown) {
      if (signal.aborted) return;
      onFailure(thrown);
      await pause(wait);
      wait = Math.min(2 * wait, PAUSE_MS_MAX);
    }
  }
}
