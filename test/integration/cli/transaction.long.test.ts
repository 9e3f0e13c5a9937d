import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LogEntry } from '../../../src/entry/Entry';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { temporaryFolder } from '../../support/temporaryFolder';
import { RemoteShell } from './RemoteShell';

let http: HttpCluster;
let shell: RemoteShell;
beforeAll(async () => {
  http = await HttpCluster.started();
  shell = new RemoteShell(http);
});
afterAll(() => http.cluster.end());

function fileWith(text: string): string {
  const path = join(temporaryFolder(), 'file');
  writeFileSync(path, text);
  return path;
}

const ORDER = {
  logs: [
    { key: 'stock/tea', value: '4', kv: 'put' },
    { key: 'order/17', value: 'tea' },
  ],
  conditions: [{ key: 'order/17', ifNoLogAfter: 0 }],
};

test('a named file is stored once, with the same output over the socket and over HTTP', async () => {
  const file = fileWith(JSON.stringify({ ...ORDER, idempotencyKey: 'order/17' }));
  expect((await shell.bothWays('transaction', file)).stdout).toMatch(
    /^1 .* \[put\] stock\/tea +4\n2 .* order\/17 +tea\n$/,
  );
  const { stdout } = await shell.bothWays('--json', 'transaction', file);
  const transaction = { first: 1, last: 2 };
  expect(JSON.parse(stdout)).toMatchObject({ result: { logs: [{ transaction }, { transaction }] } });
  expect((await shell.bothWays('get_log', '2')).stdout).toMatch(/^transaction +logs 1 to 2$/m);
});

test('a refusal has status 14 and names its condition, and a file without logs is checked', async () => {
  const refused = await shell.bothWays('--json', 'transaction', JSON.stringify(ORDER));
  expect([refused.status, JSON.parse(refused.stdout)]).toMatchObject([
    14,
    { error: { code: 'CONDITION_FAILED', condition: 0, key: 'order/17', lastIndex: 2, final: true } },
  ]);
  expect(
    await shell.bothWays('transaction', '{"conditions":[{"key":"stock/tea","ifIndex":1}]}'),
  ).toMatchObject({
    status: 0,
    stdout: 'all conditions hold as of log 2; nothing was stored\n',
  });
});

test('- reads the transaction from stdin', () => {
  const { status, stdout } = spawnSync(process.execPath, [...MOKKA_CLUSTER, 'transaction', '-'], {
    env: { ...process.env, MOKKA_URL: shell.urlOf(1), MOKKA_TOKEN: http.token },
    input: '{"logs":[{"key":"stock/tea","kv":"delete"}]}',
    encoding: 'utf8',
  });
  expect([status, stdout]).toEqual([0, expect.stringMatching(/^3 .* \[delete\] stock\/tea/)]);
});

test('in a pipe, a check sees the lines before it', async () => {
  const node = http.cluster.node(1);
  const [, checked] = await Promise.all([
    node.expectOk('transaction {"logs":[{"key":"a","value":"1; 2","kv":"put"}]}'),
    node.expectOk('transaction {"conditions":[{"key":"a","ifIndex":4}]}'),
  ]);
  expect(checked).toEqual({ index: 4 });
});

test('an export omits the field transaction, and an import stores lines that have it one by one', async () => {
  expect((await shell.start(0, 'export').ended).stdout).toMatch(/^(\{"index":\d(?!.*transaction).*\n){4}$/);
  const listed = async (from: string): Promise<LogEntry[]> => {
    const { stdout } = await shell.overSocket(0, '--json', 'list', from);
    return (JSON.parse(stdout) as { result: { logs: LogEntry[] } }).result.logs;
  };
  const originals = await listed('1');
  const file = fileWith(originals.map((entry) => JSON.stringify(entry)).join('\n'));
  expect(await shell.start(0, 'import', file).ended).toMatchObject({ status: 0 });
  expect((await listed('5')).map(({ log, kv, transaction }) => [log.key, kv, transaction])).toEqual(
    originals.map(({ log, kv }) => [log.key, kv, undefined]),
  );
});
