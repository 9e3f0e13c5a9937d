import { runInThisContext } from 'node:vm';
import { startNode, type LogClient } from '../../../src';
import { section } from '../../support/pages';

test('the rate limit of the recipes allows 100 of 120 concurrent requests, for each user and minute', async () => {
  const code = /```js\n([^]*?)```/.exec(section('docs/recipes.md', 'A rate limit'))?.[1] ?? '';
  const isAllowed = runInThisContext(`(${code})`) as (
    log: LogClient,
    user: string,
    now: number,
  ) => Promise<boolean>;
  const { log, stop } = await startNode({ memory: true });
  try {
    const answers = await Promise.all(
      Array.from({ length: 120 }, (_, at) => isAllowed(log, 'ann', 500 * at)),
    );
    expect(answers.filter(Boolean)).toHaveLength(100);
    expect([await isAllowed(log, 'bob', 0), await isAllowed(log, 'ann', 60_000)]).toEqual([true, true]);
    expect(await log.kv().get('rate/ann/0')).toMatchObject({ ttlMs: 120_000 });
  } finally {
    await stop();
  }
});
