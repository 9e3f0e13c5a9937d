import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type LogClient } from '../../src/client';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { runToEnd } from '../support/processes/StartedProgram';
import { temporaryFolder } from '../support/temporaryFolder';
import { until } from '../support/until';
import { TODAY, unpackRelease, type Release } from './Release';

/** A cluster of release 0.5.0 is upgraded, and gets its first transaction and put with a TTL. The tests are steps, in this order. */

const RELEASED = unpackRelease('0.5.0');

let http: HttpCluster;
/** The members that are upgraded first, and the one that is upgraded last. */
let one: number, other: number, old: number;

beforeAll(async () => {
  http = await HttpCluster.calm({}, RELEASED.node);
  old = (await http.cluster.leader()).options.index;
  [one, other] = [(old + 1) % 3, (old + 2) % 3];
  await clientOf(old).kv().put('stock/tea', '5');
  for (const index of [one, other]) await restart(index, TODAY);
});

afterAll(() => http.cluster.end());

function clientOf(index: number, connectBy = connect): LogClient {
  const endpoints = [`http://127.0.0.1:${http.portOf(index)}`];
  return connectBy({ endpoints, token: http.token, deadline: SERVES_WITHIN_MS });
}

async function restart(index: number, release: Release): Promise<void> {
  await http.cluster.node(index).kill();
  await start(index, release);
}

/** A node knows a member's release only by its link. Before that it sends a write on, and cannot be sure of its outcome. */
async function start(index: number, { node }: Release): Promise<void> {
  http.start(index, node);
  await healthy(http.cluster);
  await until(
    SERVES_WITHIN_MS,
    'all members are linked',
    async () =>
      (await http.cluster.infos()).every(({ peers }) => peers.every(({ connected }) => connected)) ||
      undefined,
  );
}

function order(index: number): Promise<unknown> {
  return clientOf(index).transaction(async (tx) => {
    const stock = tx.kv<number>('stock/', JSON);
    stock.put('tea', ((await stock.get('tea'))?.value ?? NaN) - 1);
    tx.append('order/17', 'tea');
  });
}

function putWithTtl(index: number): Promise<{ index: number }> {
  return clientOf(index).kv().put('sessions/17', 'alice', { ttlMs: 1000 });
}

function shell({ mokkaCluster }: Release, index: number, ...words: string[]): ReturnType<typeof runToEnd> {
  const env = { ...http.cluster.environmentOf(index), MOKKA_TOKEN: http.token };
  return runToEnd([process.execPath, ...mokkaCluster, ...words], { env });
}

async function levelsAndEnds(): Promise<unknown[]> {
  return (await http.cluster.infos()).map(({ level, index }) => [level, index]);
}

test('while a member runs 0.5.0, a transaction, a put with a TTL and a lock are refused at each node, whoever leads, and nothing changes', async () => {
  const refusal = { code: 'CHANGE_REFUSED', message: expect.stringContaining(`node ${old}`) as string };
  await expect(order(one)).rejects.toMatchObject(refusal);
  await expect(order(old)).rejects.toThrow('0.6.0');
  await expect(putWithTtl(one)).rejects.toMatchObject(refusal);
  await expect(putWithTtl(old)).rejects.toThrow('0.6.0');
  await expect(clientOf(one).kv().hold('lock', '', { ttlMs: 5000 })).rejects.toMatchObject(refusal);
  await expect(clientOf(old).kv().hold('lock', '', { ttlMs: 5000 })).rejects.toThrow('0.6.0');
  await http.cluster.node(old).kill();
  await http.cluster.leader();
  await start(old, RELEASED);
  for (const index of [one, other]) await expect(order(index)).rejects.toMatchObject(refusal);
  for (const index of [one, other]) await expect(putWithTtl(index)).rejects.toMatchObject(refusal);
  await expect(putWithTtl(old)).rejects.toThrow('0.6.0');
  expect(await levelsAndEnds()).toEqual(Array(3).fill([2, 1]));
});

test('a put with a TTL is refused on each way, by 0.5.0 and by the nodes beside it, and nothing changes', async () => {
  const log = { key: 'timed', value: 'v', kv: 'put', ttlMs: 30_000 };
  const file = join(temporaryFolder(), 'timed.ndjson');
  writeFileSync(file, JSON.stringify(log));
  for (const [index, code] of [
    [old, 'BAD_ARGUMENT'],
    [one, 'CHANGE_REFUSED'],
  ] as const) {
    for (const [method, path, type, content] of [
      ['PUT', '/v1/kv/timed', 'json', { value: 'v', ttlMs: 30_000 }],
      ['POST', '/v1/log', 'json', log],
      ['POST', '/v1/log', 'x-ndjson', log],
      ['POST', '/v1/log', 'json', { logs: [log] }],
    ] as const) {
      const init = {
        method,
        body: JSON.stringify(content),
        headers: { 'content-type': `application/${type}` },
      };
      expect(await (await http.fetch(index, path, init)).text()).toContain(`"code":"${code}"`);
    }
    const url = ['--url', `http://127.0.0.1:${http.portOf(index)}`];
    const put = ['kv', 'put', '--ttl', '30s', 'timed', 'v'];
    for (const words of [put, [...put, ...url], ['import', file, ...url]])
      expect((await shell(TODAY, index, ...words)).stderr).toMatch(/CHANGE_REFUSED/);
  }
  expect(await levelsAndEnds()).toEqual(Array(3).fill([2, 1]));
});

test('the backup programs of both releases work at the nodes of the other', async () => {
  const [ours, theirs] = [join(temporaryFolder(), 'backup'), join(temporaryFolder(), 'backup')];
  expect(await shell(TODAY, old, 'backup', ours)).toMatchObject({ status: 0 });
  expect(await shell(RELEASED, one, 'backup', theirs)).toMatchObject({ status: 0 });
  expect(readFileSync(ours)).toEqual(readFileSync(theirs));
});

test('a transaction that is refused, or only reads, leaves the way back open', async () => {
  await restart(old, TODAY);
  const body = JSON.stringify({
    logs: [{ key: 'k', value: 'v' }],
    conditions: [{ key: 'stock/tea', ifIndex: 7 }],
  });
  const headers = { 'content-type': 'application/json' };
  const answer = await http.fetch(one, '/v1/log', { method: 'POST', body, headers });
  expect(await answer.json()).toMatchObject({ code: 'CONDITION_FAILED' });
  await clientOf(one).transaction((tx) => tx.kv().get('stock/tea'));
  await restart(old, RELEASED);
  expect(await levelsAndEnds()).toEqual(Array(3).fill([2, 1]));
});

test('after the first stored transaction, 0.5.0 can neither join, nor open a store, nor take a backup', async () => {
  const { cluster } = http;
  await cluster.node(old).kill();
  await cluster.leader();
  await order(one);
  const refused = http.start(old, RELEASED.node);
  await until(
    SERVES_WITHIN_MS,
    'it is refused',
    () => refused.lastWords.includes('protocol version') || undefined,
  );
  await restart(old, TODAY);
  await cluster.converged();
  expect(await levelsAndEnds()).toEqual(Array(3).fill([3, 3]));

  const { status, stderr } = await shell(RELEASED, one, 'backup', join(temporaryFolder(), 'backup'));
  expect([status === 0, stderr]).toEqual([false, expect.stringContaining('with mokka-cluster 0.6.0')]);

  await cluster.node(other).kill();
  const back = http.start(other, RELEASED.node);
  await back.exited;
  expect(back.lastWords).toContain('run version 0.6.0');
  await cluster.leader();
});

test('the client of 0.5.0 reads, follows and watches the logs of transactions', async () => {
  const log = clientOf(one, jest.requireActual<{ connect: typeof connect }>(RELEASED.client).connect);
  expect(await log.kv().get('stock/tea')).toEqual({ key: 'stock/tea', value: '4', index: 2 });
  expect((await log.get(3))?.log).toMatchObject({ key: 'order/17', value: { value: 'tea' } });
  expect((await log.latest('order/17'))?.index).toBe(3);
  expect((await log.history('stock/tea')).logs.map(({ index }) => index)).toEqual([2, 1]);

  const watched: unknown[] = [];
  for await (const change of log.kv('stock/').watch()) {
    watched.push(change.type === 'put' ? change.value : change.type);
    if (watched.length === 4) break;
    if (watched.length > 1) await order(one);
  }
  expect(watched).toEqual(['4', 'ready', '3', '2']);

  for (const [filter, indexes] of [
    [{}, [1, 2, 3, 4, 5, 6, 7]],
    [{ key: 'stock/tea' }, [1, 2, 4, 6]],
  ] as const) {
    const followed: number[] = [];
    for await (const { index } of log.follow({ from: 1, ...filter }))
      if (followed.push(index) === indexes.length) break;
    expect(followed).toEqual(indexes);
  }
  await log.close();
});

test('today’s import stores the export of 0.5.0 as single logs', async () => {
  const file = join(temporaryFolder(), 'export.ndjson');
  const access = ['--url', `http://127.0.0.1:${http.portOf(one)}`];
  const { stdout } = await shell(RELEASED, one, 'export', ...access);
  expect(stdout).toContain('"transaction"');
  writeFileSync(file, stdout);
  expect(await shell(TODAY, one, 'import', ...access, file)).toMatchObject({ status: 0 });
  const imported = await clientOf(one).latest('order/17');
  expect([imported?.index, imported?.transaction]).toEqual([14, undefined]);
});

test('the client of 0.5.0 watches a put with a TTL as a put and its expiry as a delete, and gives no pair a time', async () => {
  const log = clientOf(one, jest.requireActual<{ connect: typeof connect }>(RELEASED.client).connect);
  const watched: unknown[] = [];
  let index = NaN;
  for await (const change of log.kv('sessions/').watch()) {
    if (change.type === 'ready') ({ index } = await putWithTtl(one));
    else if (watched.push(change) === 2) break;
  }
  expect(watched).toEqual([
    { type: 'put', key: '17', value: 'alice', index },
    { type: 'delete', key: '17', index: index + 1 },
  ]);
  expect(await log.kv().put('sessions/18', 'bob', { ttlMs: 1000 })).not.toHaveProperty('ttlMs');
  await log.close();
});
