import type { LogClient } from '../../../src/client';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, fileOf, start } from '../../support/cluster/transferShell';
import { until } from '../../support/until';
import { RemoteShell } from './RemoteShell';

/** Pairs with a TTL at a shell. The tests are steps, in this order. */

let http: HttpCluster;
let shell: RemoteShell;
let log: LogClient;
beforeAll(async () => {
  http = await HttpCluster.started();
  shell = new RemoteShell(http);
  log = clientOf(http);
});
afterAll(async () => {
  await log.close();
  await http.cluster.end();
});

function expiryOf(key: string): Promise<boolean> {
  return until(SERVES_WITHIN_MS, `${key} expires`, async () => (await log.latest(key))?.expired);
}

test('kv put --ttl gives a pair a time over the socket and over HTTP, and only its rows show one', async () => {
  expect(
    await shell.overSocket(1, 'kv', 'put', '--ttl', '2h', 'a', '1').then(({ stdout }) => stdout),
  ).toMatch(/^ttl +2h$/m);
  await shell.start(1, 'kv', 'put', 'b', '2', '--ttl=1001ms').ended;
  await http.cluster.node(1).expectOk('kv put -- c --ttl 3s');
  await expiryOf('b');
  expect((await shell.bothWays('kv', 'get', 'a')).stdout).toMatch(/^ttl +2h$/m);
  expect((await shell.bothWays('--json', 'kv', 'get', 'a')).stdout).toContain('"ttlMs":7200000');
  expect((await shell.bothWays('kv', 'list')).stdout).toMatch(
    /^1 .*\d {2}\[ttl 2h\] a {2}1\n\d .*\d {2}c {2}--ttl 3s\n$/,
  );
  expect((await shell.bothWays('tail', '--key', 'b')).stdout).toMatch(
    /\[put\] \[ttl 1001ms\] b {2}2\n.*\[delete\] \[expired\] b/,
  );
  expect((await shell.bothWays('get', 'b')).stdout).toMatch(/^expired +true$/m);
});

test('a transaction gives a pair a time over the socket and over HTTP', async () => {
  const json = JSON.stringify({ logs: [{ key: 'd', value: '4', kv: 'put', ttlMs: 3_600_000 }] });
  expect((await shell.overSocket(2, 'transaction', json)).stdout).toContain('[put] [ttl 1h] d');
  expect((await shell.start(2, 'transaction', json).ended).stdout).toContain('[put] [ttl 1h] d');
});

test('an export has the times of trimmed and other puts, and its import shortens long ones and leaves short ones out', async () => {
  await log.trim(1);
  await until(
    SERVES_WITHIN_MS,
    'all nodes have trimmed',
    async () => (await http.cluster.infos()).every(({ floor }) => floor === 1) || undefined,
  );
  const { stdout } = await start(http, ['export']).ended;
  expect(stdout).toMatch(/^.*"key":"a".*"ttlMs":7200000[^]*"expired":true/);
  const { index } = await log.append('end', '');
  expect(await start(http, ['import', fileOf(http, 'all.ndjson', stdout)]).ended).toMatchObject({
    status: 0,
  });
  const { logs } = await log.entries({ from: index + 1 });
  expect(
    logs.map(({ log: { key }, kv, ttlMs }) => [key, kv, ttlMs && Math.floor(ttlMs / 3_600_000)]).toSorted(),
  ).toEqual([
    ['a', 'put', 1],
    ['c', 'put', undefined],
    ['d', 'put', 0],
    ['d', 'put', 0],
  ]);
});
