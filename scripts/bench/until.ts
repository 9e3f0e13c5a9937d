import { setTimeout as delay } from 'node:timers/promises';
import { toError } from '../../src/shared/errors';

/** Between two polls, ms: short beside the start of a server, and no load for it. */
const POLL_MS = 50;

/**
 * Polls until there is an answer other than undefined. A poll that fails is repeated: its server may be
 * starting.
 *
 * @throws Error after `timeoutMs`, with the reason of the last failure.
 */
export async function until<T>(
  what: string,
  timeoutMs: number,
  poll: () => Promise<T | undefined>,
): Promise<T> {
  const end = performance.now() + timeoutMs;
  let reason = '';
  for (;;) {
    try {
      const answer = await poll();
      if (answer !== undefined) return answer;
    } catch (thrown) {
      reason = ` (${toError(thrown).message})`;
    }
    if (performance.now() > end) throw new Error(`not within ${timeoutMs} ms: ${what}${reason}`);
    await delay(POLL_MS);
  }
}
