import { randomFill } from 'node:crypto';
import { StartError } from '../shared/errors';

/**
 * How long, in ms, `startNode` waits for a timer to fire, to detect fake timers. Fake timers that advance
 * fire within 20 ms.
 */
const TIMERS_CHECK_MS = 250;

/**
 * Turns of the event loop that `startNode` also waits for a timer, in case the process was blocked during
 * TIMERS_CHECK_MS.
 */
const TIMERS_CHECK_TURNS = 100;

/**
 * Checks that timers fire. Under the fake timers of a test, a node would hang in silence. Test runners
 * replace neither `process.uptime` nor the callbacks of the thread pool, so the check waits by those.
 *
 * @throws StartError BAD_CONFIG
 */
export async function requireTimers(): Promise<void> {
  const fired = new Set<string>();
  const immediate = setImmediate(() => fired.add('immediate'));
  const interval = setInterval(() => fired.add('interval'), 1);
  const endsAt = process.uptime() + TIMERS_CHECK_MS / 1000;
  for (let turns = 0; fired.size < 2 && (turns < TIMERS_CHECK_TURNS || process.uptime() < endsAt); turns++)
    await new Promise((resolve) => randomFill(Buffer.alloc(1), resolve));
  clearImmediate(immediate);
  clearInterval(interval);
  if (fired.size < 2)
    throw new StartError(
      'BAD_CONFIG',
      'the timers of this process do not fire, and a node needs them: use real timers, fake only Date, or let fake timers advance',
    );
}
