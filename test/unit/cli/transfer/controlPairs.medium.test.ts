import { controlPairs } from '../../../../src/cli/transfer/exportPairs';
import { startNode } from '../../../../src';

test('of the records, an export of all keys takes the control pairs, and one with a filter takes none', async () => {
  const { log, stop } = await startNode({ memory: true, logLevel: 'error' });
  try {
    for (const kind of ['control', 'lock', 'progress'])
      await log.kv().put(`_mokka/consumers/c#${kind}`, '{}');
    expect(await controlPairs(log, {})).toMatchObject([{ key: '_mokka/consumers/c#control' }]);
    for (const keys of [{ key: 'order/1' }, { keyPrefix: 'order/' }])
      expect(await controlPairs(log, keys)).toEqual([]);
  } finally {
    await stop();
  }
});
