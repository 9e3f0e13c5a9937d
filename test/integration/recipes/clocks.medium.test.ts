import { section, blocksOf } from '../../support/pages';
import { runToEnd } from '../../support/processes/StartedProgram';
import { STEP_MS_MAX } from './examples';

/** The advice of docs/client.md on time in tests, under node:test as on the page. */

const [, MOVE_CLOCKS = ''] = blocksOf(section('docs/client.md', 'Tests'), 'js');

function runTest(move: string, check: string) {
  const program = `
    import assert from 'node:assert';
    import { test } from 'node:test';
    import { setTimeout } from 'node:timers/promises';
    import { startNode } from 'mokka-cluster';
    import { consume } from 'mokka-cluster/client';

    test('an hour later', async (t) => {
      const { log, stop } = await startNode({ memory: true });
      t.after(stop);
      const reminder = consume(log, 'reminder', { minAgeMs: 3_600_000 }, () => {});
      const { index } = await log.append('greeting', 'hello');
      await log.kv().put('session', '', { ttlMs: 3_600_000 });
      // A node notices a jump only after it has read its clocks.
      await log.kv().put('tick', '', { ttlMs: 1000 });
      while (await log.kv().get('tick')) await setTimeout(10);
      ${move}
      await reminder.handled(index);
      ${check}
    });`;
  return runToEnd([process.execPath, '--input-type=module', '--eval', program], { timeout: STEP_MS_MAX });
}

test('with both clocks moved, a reminder is due, and a long TTL ends', async () => {
  const check = `while (await log.kv().get('session')) await setTimeout(10);`;
  expect(await runTest(MOVE_CLOCKS, check)).toMatchObject({ status: 0 });
});

test('with only Date moved, the node suspects a wrong clock, and keeps the pair', async () => {
  const check = `
    while (!(await log.info()).problem?.includes('time has jumped')) await setTimeout(10);
    assert.ok(await log.kv().get('session'));`;
  expect(await runTest(MOVE_CLOCKS.replace(', performance', ''), check)).toMatchObject({ status: 0 });
});
