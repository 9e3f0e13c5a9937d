import { EventEmitter } from 'node:events';
import {
  consume,
  consumeBatches,
  GiveUp,
  listConsumers,
  RetryLater,
  skipEvent,
  type Consumer,
} from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { section, blocksOf } from '../../support/pages';
import { until } from '../../support/until';
import { runBlock } from './examples';

/** The examples of docs/consumers.md and docs/consumer-operations.md, taken from the pages. */

const ORDER = JSON.stringify({ item: 'tea', customer: 7 });

let node: ServedNode;
const consumers: Consumer[] = [];

beforeEach(async () => {
  node = await servedNode({
    billing: { scopes: ['read', 'append'], prefixes: ['billing/'] },
    orders: { scopes: ['read'], prefixes: ['shop/orders/'] },
  });
});
afterEach(async () => {
  await stopAll();
  await node.stop();
});

const stopAll = () => Promise.all(consumers.splice(0).map((each) => each.stop()));
const handled = ({ index }: { index: number }) => Promise.all(consumers.map((each) => each.handled(index)));
const valuesOf = async (key: string) =>
  (await all(node.log.scan({ from: 2, key }))).map((entry) => entry.log.value.value);

const consumeWithShortPauses: typeof consume = (log, name, options, handler) => {
  const consumer = consume(log, name, { retryMs: [1, 1], onError: () => undefined, ...options }, handler);
  consumers.push(consumer);
  return consumer;
};

/** Runs the example of a section with these variables. */
function run(heading: string, variables: object = {}, page = 'docs/consumers.md'): Promise<unknown> {
  const [code = ''] = blocksOf(section(page, heading), 'js');
  return runBlock(code, { log: node.log, consume: consumeWithShortPauses, ...variables });
}

test('the mailer sends an order with its id and a signal, and ends at SIGTERM', async () => {
  const [sendMail, process] = [jest.fn(), new EventEmitter()];
  const order = await node.log.append('order/1', ORDER);
  const running = run('A mailer', { sendMail, process });
  await handled(order);
  process.emit('SIGTERM');
  await running;
  expect(sendMail.mock.calls).toEqual([
    [7, { idempotencyKey: order.hash, signal: expect.any(AbortSignal) as unknown }],
  ]);
});

test('the read model has counted an order after handled, also at a second instance', async () => {
  const console = { log: jest.fn() };
  await run('A read model', { console });
  await run('A read model', { console });
  expect(console.log.mock.calls).toEqual([[1], [2]]);
});

test('the reminder reminds of the unpaid order only, and not before 30 minutes', async () => {
  await node.log.kv('paid/').put('order/1', '');
  await node.log.append('order/1', ORDER);
  const order = await node.log.append('order/2', ORDER);
  await run('A reminder');
  await expect(consumers[0]?.handled(order.index, { deadline: 1000 })).rejects.toThrow(
    'not known to be done',
  );
  const now = Date.now.bind(Date);
  const clock = jest.spyOn(Date, 'now').mockImplementation(() => now() + 30 * 60_000);
  await handled(order).finally(() => clock.mockRestore());
  expect(await valuesOf('reminders')).toEqual(['order/2']);
});

test('the webhook sends an order again after the time in Retry-After', async () => {
  const times: number[] = [];
  const fetch = () =>
    new Response(
      null,
      times.push(performance.now()) === 1 ? { status: 429, headers: { 'retry-after': '2' } } : {},
    );
  await run('A target with a rate limit', { fetch, url: '', RetryLater });
  await handled(await node.log.append('order/1', ORDER));
  expect(times.map((time) => time - (times[0] ?? 0) >= 2000)).toEqual([false, true]);
});

test('the webhook waits for a date in Retry-After', async () => {
  const date = new Date(Date.now() + 3000).toUTCString();
  const times: number[] = [];
  const fetch = () =>
    new Response(null, times.push(Date.now()) === 1 ? { status: 429, headers: { 'retry-after': date } } : {});
  await run('A target with a rate limit', { fetch, url: '', RetryLater });
  await handled(await node.log.append('order/1', ORDER));
  // A Date counts whole ms.
  expect(times[1]).toBeGreaterThanOrEqual(Date.parse(date) - 1);
});

test('the search gets parsed items in a batch, with a signal', async () => {
  const index = jest.fn();
  await node.log.append('item/1', '{"name":"tea"}');
  const tracked: typeof consumeBatches = (...all) => {
    const consumer = consumeBatches(...all);
    consumers.push(consumer);
    return consumer;
  };
  await run('Batches', { index, consumeBatches: tracked });
  await handled(await node.log.append('other', ''));
  expect(index.mock.calls).toMatchObject([[[{ key: 'item/1', value: { name: 'tea' } }], { aborted: false }]]);
});

test.each([
  ['NO_SUCH_MAILBOX', 1],
  ['ECONNREFUSED', 20],
])('the mailer that gives up has a dead event, after the error %s in %d calls', async (code, calls) => {
  const sendMail = jest.fn().mockRejectedValue(Object.assign(new Error('refused'), { code }));
  await run('Dead events', { sendMail, GiveUp });
  await handled(await node.log.append('order/1', ORDER));
  expect(sendMail).toHaveBeenCalledTimes(calls);
  const { consumers: listed } = await listConsumers(node.log, { name: 'mailer' });
  expect(listed[0]?.dead).toMatchObject([{ key: 'order/1', attempts: calls }]);
});

test('the operator’s program skips the order without a mailbox, and no other failing one', async () => {
  await node.log.appendMany(['no such mailbox', 'timeout'].map((key) => ({ key, value: '' })));
  consumeWithShortPauses(node.log, 'mailer', {}, ({ key }) => Promise.reject(new Error(key)));
  const shown = async () => (await listConsumers(node.log)).consumers;
  await until(10_000, 'two failures', async () => (await shown()).find((each) => each.failingKeys === 2));
  await run('From a program', { listConsumers, skipEvent }, 'docs/consumer-operations.md');
  expect(await shown()).toMatchObject([{ failingKeys: 1, oldest: { key: 'timeout' } }]);
});

test('the consumer with two tokens bills each order once, on a trimmed log and with two instances', async () => {
  await node.log.trim((await node.log.append('shop/orders/0', '')).index);
  const instances = [0, 1].map(() => ({
    billing: node.connect({ token: 'billing' }),
    orders: node.connect({ token: 'orders' }),
  }));
  for (const clients of instances) await run('Tokens', clients);
  await node.log.append('shop/orders/1', '');
  await handled(await node.log.append('shop/orders/2', ''));
  await Promise.all(instances.flatMap(({ billing, orders }) => [billing.close(), orders.close()]));
  expect((await valuesOf('billing/invoices')).sort()).toEqual(['shop/orders/1', 'shop/orders/2']);
});

test('two instances that share the work both get events', async () => {
  const calls: number[] = [];
  const both = Promise.withResolvers<void>();
  for (const instance of [0, 1]) {
    const send = () => {
      calls.push(instance);
      if (new Set(calls).size === 2) both.resolve();
      return both.promise;
    };
    await run('Share the work', { send });
  }
  const hooks = Array.from({ length: 20 }, (_, at) => ({ key: `hook/${at}`, value: '' }));
  await node.log.appendMany(hooks);
  await handled(await node.log.append('other', ''));
  expect([calls.length, new Set(calls).size]).toEqual([20, 2]);
});
