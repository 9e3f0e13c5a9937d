import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { connectTo } from '../../../src/cli/remote/ShellRequests';
import {
  consume,
  GiveUp,
  listConsumers,
  skipDeadEvents,
  skipFailingEvents,
  type Erased,
} from '../../../src/client';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { Operator } from '../../support/cluster/Operator';
import { runInProcess } from '../../support/processes/runInProcess';
import { until } from '../../support/until';

/** The steps of docs/security.md, "Erase a value", on real nodes. */

const SECRET = 'a-value-to-erase';
const HEALTHY = /"membership":"voter".*"problem":null/;

let operator: Operator;
afterEach(() => operator.cluster.end());

async function start(nodes: readonly number[]): Promise<void> {
  operator = await Operator.ofFounders(nodes.length);
  for (const node of nodes) operator.cluster.start(node);
  await operator.see(HEALTHY, 0, 'info');
}

function isOnDisk(node: number): boolean {
  const folder = operator.cluster.directoryOf(node);
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => join(folder, name))
    .some(
      (path) =>
        statSync(path, { throwIfNoEntry: false })?.isFile() === true && readFileSync(path).includes(SECRET),
    );
}

test.each([[[0]], [[0, 1, 2]]])(
  'erase removes a trimmed, copied and deleted value from the members %j',
  async (nodes) => {
    await start(nodes);
    await operator.type(0, 'kv', 'put', 'customer/7/name', SECRET);
    await operator.type(0, 'kv', 'put', 'other', 'stays');
    await operator.type(0, 'trim', '2', '--yes');
    await operator.type(0, 'add_log', 'customer/7/orders', SECRET);
    await operator.cluster.converged();
    const erase = ['erase', '--prefix', 'customer/7/', '--yes'];
    expect(await operator.type(0, ...erase)).toMatch(/CHANGE_REFUSED.*kv delete --prefix/);
    await operator.type(0, 'kv', 'delete', '--prefix', 'customer/7/', '--yes');
    expect(nodes.filter(isOnDisk)).toEqual(nodes);
    expect(await operator.type(0, ...erase)).toBe(
      'the values of the prefix "customer/7/" are erased, up to log 4\n',
    );
    expect(nodes.filter(isOnDisk)).toEqual([]);
    expect(await operator.type(0, 'export')).toMatch(/^.*"stays".*\n.*"kv":"delete"\}\n[^{]*$/);
  },
);

test('erase and status name a member that is down, until it is back and done', async () => {
  await start([0, 1, 2]);
  await operator.type(0, 'add_log', 'key', SECRET);
  await operator.cluster.converged();
  await operator.kill(2);
  const env = { DATA_DIR: operator.cluster.dataDirectory, INDEX: '0' };
  const line =
    'node 2 may still have erased values in its files: it is unreachable, and goes on when it is back';
  expect(await runInProcess(['erase', 'key', '--yes'], { env })).toMatchObject({ status: 20, stderr: line });
  expect([0, 1, 2].filter(isOnDisk)).toEqual([2]);
  await operator.see(/"erasing":"unreachable"/, 1, 'status');
  expect(await operator.type(1, 'status')).toContain(line);
  operator.cluster.start(2);
  await operator.see(/^(?!.*(?:"erasing"|"behind":null))/, 1, 'status');
  expect(isOnDisk(2)).toBe(false);
});

test('info has erasedTo after a start too', async () => {
  await start([0]);
  await operator.type(0, 'add_log', 'key', SECRET);
  await operator.type(0, 'erase', 'key', '--yes');
  await operator.type(0, 'add_log', 'key', 'later');
  await operator.kill(0);
  operator.cluster.start(0);
  await operator.see(/"committedIndex":2,"floor":0,"erasedTo":1,/, 0, 'info');
});

test('erase outlasts the death of its leader while a member works', async () => {
  await start([0, 1, 2]);
  const { cluster } = operator;
  await operator.type(0, 'add_log', 'key', SECRET);
  await cluster.converged();
  const [leader, slow] = [await cluster.leader(), await cluster.follower()];
  const asked = [0, 1, 2].find((node) => ![leader, slow].includes(cluster.node(node))) ?? 0;
  slow.signalGroup('SIGSTOP');
  const env = { DATA_DIR: cluster.dataDirectory, INDEX: String(asked) };
  const erasure = runInProcess(['erase', 'key', '--yes', '--json'], { env });
  await operator.see(/"erased":true/, asked, 'get_log', '1');
  await leader.kill();
  slow.signalGroup('SIGCONT');
  const { result } = JSON.parse((await erasure).stdout ?? '') as { result: Erased };
  const notDone = result.notDone.map(({ node }) => node);
  expect(notDone).toEqual(expect.arrayContaining([0, 1, 2].filter(isOnDisk)));
  expect(result.notDone.filter(({ state }) => state !== 'unreachable')).toEqual([]);
});

test('erase ends while a member is replaced, and the new member has none of the values', async () => {
  await start([0, 1, 2]);
  await using log = connectTo({ endpoints: [operator.cluster.directoryOf(0)], isLocal: true }, {});
  const value = SECRET.padEnd(VALUE_BYTES_MAX);
  for (let count = 0; count < 50; count++) await log.append('key', value);
  await log.append('other', 'stays');
  await operator.see(/"ok":true/, 0, 'replace_member', '2', await operator.newMember(3));
  await operator.writeFile(0);
  operator.cluster.start(3);
  const segments = join(operator.cluster.directoryOf(3), 'log');
  const hasBegun = () => existsSync(segments) && readdirSync(segments).length > 0;
  await until(SERVES_WITHIN_MS, 'node 3 has some entries', () => hasBegun() || undefined);
  await log.erase({ key: 'key' });
  await operator.see(/"waitsFor":null/, 3, 'members');
  await operator.see(/^(?!.*(?:"erasing"|"behind":null))/, 3, 'status');
  expect([0, 1, 3].filter(isOnDisk)).toEqual([]);
  expect(await operator.type(3, 'get', 'other')).toContain('stays');
});

test('erase of _mokka/events/ removes the error texts of skipped events, and the consumer goes on', async () => {
  await start([0]);
  await using log = connectTo({ endpoints: [operator.cluster.directoryOf(0)], isLocal: true }, {});
  await log.appendMany(['dead', 'failing'].map((key) => ({ key: `customer/${key}`, value: SECRET })));
  const consumer = consume(
    log,
    'c',
    { keyPrefix: 'customer/', onError: () => undefined },
    ({ key, value }) => {
      if (value === SECRET) throw key.endsWith('dead') ? new GiveUp(value) : new Error(value);
    },
  );
  await until(SERVES_WITHIN_MS, 'both errors are saved', async () => {
    const records = await Array.fromAsync(log.kv('_mokka/events/').list());
    return records.filter(({ value }) => value.includes(SECRET)).length === 2 || undefined;
  });
  await skipDeadEvents(log, 'c');
  await skipFailingEvents(log, 'c');
  await operator.type(0, 'erase', '--prefix', 'customer/', '--yes');
  expect(isOnDisk(0)).toBe(true);
  expect(await operator.type(0, 'erase', '--prefix', '_mokka/events/', '--yes')).toContain('are erased');
  expect(isOnDisk(0)).toBe(false);
  await consumer.handled((await log.append('customer/failing', 'later')).index);
  expect(JSON.stringify(await listConsumers(log, { name: 'c' }))).not.toContain(SECRET);
});
