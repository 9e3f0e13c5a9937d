import { AwakeTime } from '../support/AwakeTime';

const HELD_MS = 300;
/** One poll counts no more of that time than this. */
const COUNTED_MS_MAX = 50;

test('AwakeTime advances while the process runs, and not while its event loop is blocked', async () => {
  const time = new AwakeTime();
  const until = performance.now() + HELD_MS;
  while (performance.now() < until);
  const counted = time.ms;
  expect(counted).toBeLessThanOrEqual(COUNTED_MS_MAX);
  await new Promise((resolve) => setTimeout(resolve, COUNTED_MS_MAX));
  expect(time.end()).toBeGreaterThan(counted);
});
