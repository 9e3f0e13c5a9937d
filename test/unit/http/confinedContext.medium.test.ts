import type { ServedNode } from '../../../src/api';
import { confinedContext } from '../../../src/http/confinedContext';
import type { RouteContext } from '../../../src/http/contract/Route';
import { startNode, type EmbeddedNode } from '../../../src';

/** The calls of a confined node that no request shows, or only a rare one. */

const FORBIDDEN = { code: 'FORBIDDEN', prefixes: ['own/'] };

let started: EmbeddedNode;
let real: ServedNode;
let confined: RouteContext;
beforeAll(async () => {
  started = await startNode({ memory: true, logLevel: 'error' });
  for (const key of ['own/a', 'own/a', 'own/a', 'other']) await started.log.kv().put(key, '');
  real = started.mokka.served;
  confined = confinedContext({ node: real, writtenLogs: real.storedLogs } as unknown as RouteContext, [
    'own/',
  ]);
});
afterAll(() => started.stop());

const other = { key: 'other', value: '' };
const own = { key: 'own/a', value: '' };

test.each<[string, (node: ServedNode) => unknown]>([
  ['a push', (node) => node.logApi.push('other', { value: '' })],
  ['an ordered push', (node) => node.orderedApi.sequence(false).push('other', { value: '' })],
  ['a transaction', (node) => node.transactions.transact({ logs: [own, other, own], conditions: [] })],
  ['a get of a pair', (node) => node.pairs.get('other')],
])('%s with a key beyond the prefix throws at once', (_, call) => {
  expect(() => call(confined.node)).toThrow(expect.objectContaining(FORBIDDEN) as Error);
});

test('written logs are read again without a prefix, but never with another key among them', async () => {
  expect((await confined.writtenLogs.page({ from: 1, limit: 3 })).entries).toHaveLength(3);
  await expect(confined.writtenLogs.page({ from: 1, limit: 4 })).rejects.toMatchObject(FORBIDDEN);
});

test('a history keeps its options', async () => {
  const options = { before: 3, limit: 1 };
  expect(await confined.node.storedLogs.history('own/a', options)).toEqual(
    await real.storedLogs.history('own/a', options),
  );
});

test('the since, the role and the option of a sequence are those of the node at the time of the call', () => {
  const [logApi, orderedApi] = [{ since: 'early' }, { leads: false, sequence: jest.fn() }];
  const { node } = confinedContext({ node: { logApi, orderedApi } } as unknown as RouteContext, ['own/']);
  [logApi.since, orderedApi.leads] = ['late', true];
  node.orderedApi.sequence(true);
  expect([node.logApi.since, node.orderedApi.leads, orderedApi.sequence.mock.calls]).toEqual([
    'late',
    true,
    [[true]],
  ]);
});
