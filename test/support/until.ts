import { setTimeout as delay } from 'node:timers/promises';
import { AwakeTime } from './AwakeTime';

/** Between two polls, ms: a tenth of the time waited, within these limits. Polls take CPU time from what they wait for. */
const POLL_MS_MIN = 25;
const POLL_MS_MAX = 200;

/**
 * Calls `poll` until it returns a value; fails after `timeoutMs` in which this process got to run, saying
 * what it waited for and, where `seen` is given, what was there instead.
 */
export async function until<T>(
  timeoutMs: number,
  what: string,
  poll: () => Promise<T | undefined> | T | undefined,
  seen: () => string = () => '',
): Promise<T> {
  const waited = new AwakeTime();
  try {
    for (;;) {
      const found = await poll();
      if (found !== undefined) return found;
      if (waited.ms > timeoutMs) throw new Error(`not within ${timeoutMs} ms: ${what} ${seen()}`);
      await delay(Math.min(Math.max(waited.ms / 10, POLL_MS_MIN), POLL_MS_MAX));
    }
  } finally {
    waited.end();
  }
}
