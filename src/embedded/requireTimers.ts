import { randomFill } from 'node:crypto';
import { StartError } from '../shared/errors';
import { TIMERS_CHECK_MS, TIMERS_CHECK_TURNS } from '../limits';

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
