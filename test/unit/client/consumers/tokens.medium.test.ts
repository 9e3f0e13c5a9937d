import { consume, type ConsumeOptions, type LogClient } from '../../../../src';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';

const grant = (prefix: string) => ({ scopes: ['read', 'append'] as const, prefixes: [prefix] });
const clients: LogClient[] = [];
let node: ServedNode;

beforeAll(async () => {
  node = await servedNode({
    billing: grant('billing/'),
    hash: grant('mailer#'),
    shop: { scopes: ['read'], prefixes: ['shop/'] },
  });
  await node.log.appendMany(['billing/1', 'shop/1'].map((key) => ({ key, value: '' })));
});
afterEach(() => Promise.all(clients.splice(0).map((client) => client.close())));
afterAll(() => node.stop());

function clientOf(token: string): LogClient {
  const client = node.connect({ token });
  clients.push(client);
  return client;
}

/** Runs a consumer over both events, and returns the key that its last transaction has stored. */
async function run(token: string, name: string, options: ConsumeOptions) {
  const consumer = consume(clientOf(token), name, options, ({ key }, { tx }) =>
    tx.kv().put('billing/last', key),
  );
  await Promise.race([consumer.done, consumer.handled(2)]);
  return (await node.log.kv().get('billing/last'))?.value;
}

describe('a token with a prefix', () => {
  test('runs the consumers whose names begin with it', async () => {
    expect(await run('billing', 'billing/own', { keyPrefix: 'billing/' })).toBe('billing/1');
  });

  test('gets the events of another prefix through source', async () => {
    expect(await run('billing', 'billing/shop', { keyPrefix: 'shop/', source: clientOf('shop') })).toBe(
      'shop/1',
    );
  });

  test.each([
    ['mailer', 'billing/', 'begin its name with one of those prefixes'],
    ['billing/wide', 'shop/', 'a client that may read the events as source'],
    ['billing/wide', '', 'give a keyPrefix within those'],
  ])('is refused the consumer %s of %j, which stores nothing', async (name, keyPrefix, advice) => {
    await expect(run('billing', name, { keyPrefix })).rejects.toThrow(advice);
    expect((await node.log.entries({ keyPrefix: `_mokka/consumers/${name}` })).logs).toEqual([]);
  });

  test('that contains # gets no records of the consumer with the name before it', async () => {
    await expect(clientOf('hash').kv().get('_mokka/consumers/mailer#control')).rejects.toMatchObject({
      code: 'FORBIDDEN',
    });
  });
});

test.each([
  ['unknown', 'UNAUTHENTICATED'],
  ['shop', 'FORBIDDEN'],
])('the token %s rejects done with %s', async (token, code) => {
  await expect(run(token, 'shop/c', { keyPrefix: 'shop/' })).rejects.toMatchObject({ code });
});

test('a source of another cluster is refused', async () => {
  const other = await servedNode();
  await expect(run('billing', 'billing/far', { source: other.log }).finally(other.stop)).rejects.toThrow(
    'is a client of another cluster',
  );
});
