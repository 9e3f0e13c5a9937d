import { controlPairs } from '../../../../src/cli/transfer/exportPairs';
import { startNode } from '../../../../src';
import { PairPages } from '../../../../src/client/pairs/PairPages';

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

test('the control pairs of consumers with many failing events are found by one small page each', async () => {
  const { log, stop } = await startNode({ memory: true, logLevel: 'error' });
  const read = jest.spyOn(PairPages.prototype, 'read');
  try {
    const prefixes = ['a', 'a/b', 'b'].map((name) => `_mokka/consumers/${name}#`);
    const kinds = ['control', ...Array.from({ length: 1500 }, (_, at) => `failing/${at + 1}`), 'progress'];
    const keys = prefixes.flatMap((prefix) => kinds.map((kind) => prefix + kind));
    await log.appendMany(keys.map((key) => ({ key, value: '{}', kv: 'put' as const })));
    expect(await controlPairs(log, {})).toMatchObject(prefixes.map((each) => ({ key: `${each}control` })));
    expect(read.mock.calls.map(([, limit]) => limit)).toEqual([32, 32, 32, 32]);
  } finally {
    read.mockRestore();
    await stop();
  }
});
