import { join } from 'node:path';
import { connect, type LogClient } from '../../../src/client';
import { all } from '../../support/all';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { refusalOf } from '../../support/refusalOf';
import { until } from '../../support/until';

/** Two services share three real nodes, each with a token for its own keys. */

let http: HttpCluster;
let billing: LogClient;
let shop: LogClient;
let billingToken: string;

const clientOf = (token: string): LogClient =>
  connect({
    endpoints: [0, 1, 2].map((at) => `http://127.0.0.1:${http.portOf(at)}`),
    token,
    deadline: SERVES_WITHIN_MS,
  });

beforeEach(async () => {
  http = await HttpCluster.calm();
  billingToken = await http.createToken('--scope', 'read,append', '--prefix', 'billing/');
  billing = clientOf(billingToken);
  shop = clientOf(await http.createToken('--scope', 'read,append', '--prefix', 'shop/'));
});
afterEach(async () => {
  await Promise.all([billing.close(), shop.close()]);
  await http.cluster.end();
});

test('a watch and a lock go on through a trim and a killed leader, and the other service can touch neither', async () => {
  const own = billing.kv('billing/');
  const lock = await own.hold('lock', '', { ttlMs: 60_000 });
  const changes = own.watch({ key: 'rate' });
  expect((await changes.next()).value).toMatchObject({ type: 'ready' });
  await own.put('rate', '1');
  expect((await changes.next()).value).toMatchObject({ value: '1' });
  const { index } = await shop.kv('shop/').put('hidden', 'hidden');
  await clientOf(http.token).trim(index);
  await shop.append('shop/hidden', 'hidden');
  await (await http.cluster.leader()).kill();
  for (const key of ['rate', 'lock'])
    expect(await refusalOf(shop.kv('billing/').delete(key))).toMatchObject({ prefixes: ['shop/'] });
  await billing.transaction((tx) => tx.kv('billing/').put('rate', '2'), { holding: lock });
  for await (const change of changes) if (change.type === 'put' && change.value === '2') break;
  expect((await all(own.list())).map(({ key }) => key)).toEqual(['lock', 'rate']);
  const [{ options } = http.cluster.node(0)] = http.cluster.running;
  for (const path of ['/metrics', '/v1/info', '/v1/status', '/readyz?verbose']) {
    const answer = await http.fetch(options.index, path, {
      headers: { authorization: `Bearer ${billingToken}` },
    });
    expect([answer.status === 403, await answer.text()]).toEqual([
      false,
      expect.not.stringContaining('hidden'),
    ]);
  }
});

test('after a restore, follow fails with POSITION_FOREIGN if its last log is now the other service’s', async () => {
  const file = join(http.cluster.dataDirectory, 'log.backup');
  await billing.append('billing/a', 'kept');
  await http.backUp(file);
  await billing.append('billing/a', 'lost');
  // It reads nothing while the test holds its last log.
  const logs = billing.follow({ keyPrefix: 'billing/' });
  await until(
    SERVES_WITHIN_MS,
    'it has both',
    async () => (await logs.next()).value?.index === 2 || undefined,
  );
  await http.restore(file);
  expect(await shop.append('shop/a', '')).toMatchObject({ index: 2 });
  expect(await refusalOf(logs.next())).toMatchObject({ code: 'POSITION_FOREIGN' });
});
