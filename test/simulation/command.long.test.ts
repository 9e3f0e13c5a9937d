import { spawn, spawnSync } from 'node:child_process';
import { runClientSchedule } from './client/ClientSchedule';
import { runSchedule } from './simulator/Schedule';
import { BY_TS_NODE } from '../support/processes/programs';

function simulate(...options: string[]): { status: number | null; stdout: string; stderr: string } {
  const command = [...BY_TS_NODE, 'scripts/simulate.ts', ...options];
  return spawnSync(process.execPath, command, {
    encoding: 'utf8',
    env: { ...process.env, TZ: 'Asia/Tokyo' },
  });
}

test('the same seed gives the same trace, in this process and in another', async () => {
  const schedule = { seed: 42, size: 3, plant: null, only: null, words: false };
  const first = await runSchedule(schedule);
  const again = await runSchedule({ ...schedule, words: true });
  expect(again.trace).toBe(first.trace);
  const { stdout, status } = simulate('--schedules', '1', '--seed', '42', '--size', '3');
  expect(stdout).toContain(`trace ${first.trace}`);
  expect(stdout).toMatch(/\n1 passed, 0 failed\n$/);
  expect(status).toBe(0);
});

test.each([
  ['the client', 5],
  ['a consumer', 805],
])('a schedule of %s has the same trace in another process, and after another schedule', async (_, seed) => {
  const { trace } = await runClientSchedule({ seed, plant: null, words: true });
  const { stdout, status } = simulate('--client', '--schedules', '2', '--seed', String(seed - 1));
  expect(stdout).toContain(`trace ${trace} passed\n2 passed, 0 failed\n`);
  expect(status).toBe(0);
});

test('the simulator prints a seed before its schedule has ended', async () => {
  const command = [...BY_TS_NODE, 'scripts/simulate.ts', '--seed', '5', '--size', '3'];
  const child = spawn(process.execPath, command, { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  for await (const chunk of child.stdout) {
    output += String(chunk);
    if (/\nseed \d+$/.test(output)) break;
  }
  child.kill('SIGKILL');
  expect(output).toMatch(/\nseed \d+$/);
});

test('a planted bug is caught once, and reported in words, with its seed and the command that replays it', () => {
  const { stdout, status } = simulate(
    '--schedules',
    '50',
    '--seed',
    '1',
    '--plant',
    'stale-miss',
    '--shrink',
  );
  const caught = /\nCAUGHT stale-miss with seed (\d+)\n$/.exec(stdout)?.[0];
  expect(caught).toBeDefined();
  expect(stdout.match(/^seed \d+ size \d.* FAILED/gm)).toHaveLength(1);
  expect(status).toBe(0);
  const replay = /replay: npm run simulate -- (.*)/.exec(stdout)?.[1] ?? '';
  expect(replay).toContain('--only');
  const again = simulate(...replay.split(' '));
  expect(again.stdout.slice(-(caught ?? '').length)).toBe(caught);
  expect(again.status).toBe(0);
});

test('a planted bug that no schedule catches is a failure', () => {
  const { stdout, status } = simulate('--schedules', '2', '--size', '1', '--plant', 'double-vote');
  expect(stdout).toMatch(/ passed\nNOT CAUGHT double-vote in 2 schedules\n$/);
  expect(status).toBe(1);
});

test.each([
  [['--seed', 'x'], '--seed is a whole number'],
  [['--size', '8'], '--size is a whole number from 1 to 7'],
  [['--schedules', '0'], '--schedules is a whole number'],
  [['--plant', 'none-such'], "no planted bug 'none-such'"],
  [['--plant', 'old-fence'], "is for the scenario 'wiped-voter'"],
  [['--client', '--shrink'], '--client takes no'],
  [['--rewrite-seeds', '--size', '3'], '--rewrite-seeds takes no --size'],
  [['--rewrite-seeds', '--seed', '3'], '--seed only with --plant'],
  [['--rewrite-seeds', '--plant', 'none-such'], "no planted bug 'none-such'"],
  [['--seconds', '-1'], '--seconds'],
  [['--frobnicate'], "Unknown option '--frobnicate'"],
  [['7'], "Unexpected argument '7'"],
])('the simulator with the arguments %j ends with status 2 and one line', (options, message) => {
  const { status, stderr, stdout } = simulate(...options);
  expect(stderr.trimEnd().split('\n')).toHaveLength(1);
  expect(stderr).toContain(message);
  expect([status, stdout]).toEqual([2, '']);
});
