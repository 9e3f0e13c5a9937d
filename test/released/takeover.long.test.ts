/**
 * During a deploy, instances of one consumer with the clients of the last release and of today take over from
 * each other.
 */
import { consume, listConsumers } from '../../src/client';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { KEYS, Mailers, NEVER_MS } from '../support/consumers/Mailers';
import { until } from '../support/until';
import { BOTH_ORDERS, clientIn, RELEASED, TODAY } from './Release';

const ORDERS = BOTH_ORDERS.map(([first, second]) => ({ first, second }));

describe('at today’s nodes', () => {
  let http: HttpCluster;
  beforeAll(async () => {
    http = await HttpCluster.calm({}, TODAY.node);
  });
  afterAll(() => http.cluster.end());

  test.each(ORDERS)(
    'after the stop of an instance of $first.version, one of $second.version repeats no event, and retries the failing one',
    async ({ first, second }) => {
      const name = `stopped-${first.version}`;
      const mailers = new Mailers(http, name);
      const options = { ttlMs: NEVER_MS, retryMs: NEVER_MS };
      await mailers.append(5 * KEYS);
      const working = await mailers.start({ module: first.client, options, failsAt: 7 });
      await mailers.sent(5 * (KEYS - 1));
      await until(
        SERVES_WITHIN_MS,
        'the failure is saved',
        async () => (await listConsumers(mailers.log, { name })).consumers[0]?.failing?.[0],
      );
      const waiting = await mailers.start({ module: second.client, options });
      await mailers.stop([working]);
      await mailers.append(KEYS);
      await mailers.expectMailedOnce();
      expect(mailers.mails.find(({ value }) => value === 7)).toMatchObject({
        pid: waiting.child.pid,
        // The last release does not read today's records of failures.
        attempt: second === TODAY ? 2 : 1,
      });
    },
  );

  test.each(ORDERS)(
    'after kill -9 of an instance of $first.version, one of $second.version stores each write once',
    async ({ first, second }) => {
      const mailers = new Mailers(http, `killed-${first.version}`);
      const behaviour = { usesTx: true, options: { ttlMs: 2000 } };
      await mailers.append(200);
      const gets = { signal: 'SIGKILL', atCall: 100 } as const;
      const { ended } = await mailers.start({ ...behaviour, module: first.client, failsAt: 7, gets });
      expect(await ended).toMatchObject({ signal: 'SIGKILL' });
      await mailers.start({ ...behaviour, module: second.client });
      await mailers.expectStoredOnce();
    },
  );

  test('an event that has crashed today’s instances is shown and kept, and an instance of the last release retries it', async () => {
    const mailers = new Mailers(http, 'blamed');
    const options = { ttlMs: 2000, retryMs: NEVER_MS };
    const last = await mailers.append(KEYS);
    const { child } = await mailers.supervise({ crashesAt: 7, options }, KEYS - 1);
    await expect(mailers.log.trim(last)).rejects.toThrow('"blamed"');
    child.kill('SIGKILL');
    await mailers.start({ module: RELEASED.client, options: { ...options, retryMs: 100 } });
    await mailers.sent(KEYS);
    expect(mailers.mails.filter(({ value }) => value === 7)).toHaveLength(1);
  });

  test.each([
    ['a dead event', { maxAttempts: 1 }, 1],
    ['more failing keys than a progress lists', { retryMs: NEVER_MS }, 40],
  ])('an instance of the last release refuses a consumer with %s', async (_, options, count) => {
    const name = `refused-${count}`;
    const mailers = new Mailers(http, name);
    const { log } = mailers;
    const logs = Array.from({ length: count }, (__, at) => ({ key: `${name}/${at}`, value: '' }));
    await log.appendMany(logs);
    const today = consume(log, name, { keyPrefix: `${name}/`, onError: () => 0, ...options }, () => {
      throw new Error('down');
    });
    const isSaved = async () => {
      const { consumers } = await listConsumers(log);
      return consumers.find((each) => each.name === name && each.failingKeys + each.deadEvents === count);
    };
    await until(SERVES_WITHIN_MS, 'the records are saved', isSaved);
    await today.stop();
    const released = clientIn(RELEASED);
    await using client = released.connect(mailers.client);
    await expect(released.consume(client, name, { keyPrefix: `${name}/` }, () => 0).done).rejects.toThrow(
      'of a later version: upgrade',
    );
  });
});

test('today’s instance waits and says why while a node of the last release runs, but not for one that is down', async () => {
  const http = await HttpCluster.calm({}, RELEASED.node);
  const { cluster } = http;
  try {
    const mailers = new Mailers(http, 'early');
    await mailers.append(KEYS);
    const earlier = await mailers.start({ module: RELEASED.client });
    await mailers.expectMailedOnce();
    const early = await mailers.start();
    await mailers.printed(/waits, because .*upgrade all running nodes/, early);
    for (const node of [0, 1]) {
      await cluster.node(node).kill();
      http.start(node, TODAY.node);
      await healthy(cluster);
      await mailers.append(KEYS);
      await mailers.expectMailedOnce();
    }
    expect(mailers.mails.filter(({ pid }) => pid !== earlier.child.pid)).toEqual([]);
    await mailers.stop([earlier]);
    await cluster.node(2).kill();
    await mailers.append(KEYS);
    await mailers.expectMailedOnce();
    await mailers.stop();
  } finally {
    await cluster.end();
  }
});
