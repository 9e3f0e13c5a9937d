import { consume, listConsumers, skipEvent, type LogClient } from '../../../src';
import { confinedContext } from '../../../src/http/confinedContext';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { until } from '../../support/until';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';

let node: ServedNode;
let billing: LogClient;

beforeAll(async () => {
  node = await servedNode({ billing: { scopes: ['read', 'append'], prefixes: ['billing/'] } });
  billing = node.connect({ token: 'billing' });
  await node.log.appendMany(['shop/secret', 'billing/1', 'shop/secret'].map((key) => ({ key, value: '' })));
  await node.log.appendMany([
    ...stoppedConsumer('audit', 1),
    ...stoppedConsumer('billing/own', 1, 'billing/'),
  ]);
  await new Promise((stopped) => {
    const options = { keyPrefix: 'shop/', onError: (): void => stopped(consumer.stop()) };
    const consumer = consume(node.log, 'billing/shop', options, () => Promise.reject(new Error('down')));
  });
});
afterAll(() => billing.close().then(node.stop));

describe('a token with a prefix', () => {
  test('sees only its own consumers, and no key or count of other events', async () => {
    expect((await listConsumers(billing)).consumers).toMatchObject([
      { name: 'billing/own', waiting: 1, oldest: { key: 'billing/1' } },
      { name: 'billing/shop', waiting: null, oldest: null, failingKeys: 1 },
    ]);
    const { consumers } = await listConsumers(billing, { name: 'billing/shop' });
    expect(consumers[0]?.failing).toMatchObject([{ index: 1, key: null }]);
    await expect(listConsumers(billing, { name: 'audit' })).rejects.toMatchObject({ code: 'NOT_FOUND' });
  });

  test('gets a line in status about its own consumers only', async () => {
    const lineFor = async (token: string) => (await node.fetch('/v1/status', {}, token)).text();
    await until(10_000, 'the line', async () => /2 more have trouble/.exec(await lineFor(node.token))?.[0]);
    expect(await lineFor('billing')).toMatch(
      /billing\/own.. has waiting events, but does not run; 1 more has/,
    );
  });

  test('gets the metrics of the node, and none of consumers', async () => {
    const lines = [
      'mokka_consumer_running{consumer="audit"} 0',
      'mokka_consumers_unlisted 3',
      'mokka_term 1',
    ];
    const metrics = { text: () => Promise.resolve(lines.join('\n')) };
    const context = confinedContext({ node: { logApi: {}, storedLogs: {} }, metrics } as never, ['billing/']);
    expect(await context.metrics?.text()).toBe('mokka_term 1');
  });

  test('skips a failing event that it may not read, but no other one', async () => {
    await expect(skipEvent(billing, 'billing/shop', 3)).rejects.toMatchObject({ code: 'FORBIDDEN' });
    expect(await skipEvent(billing, 'billing/shop', 1)).toBeNull();
  });
});
