import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { all } from '../../support/all';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { until } from '../../support/until';
import { clientOf } from '../recipes/examples';

/** Writes with only an idempotency key are repeated after more logs than a leader's window has. */

const NODES = [0, 1, 2];
const TRANSACTION = JSON.stringify({ logs: [{ key: 'pay/3', value: '100' }] });

let http: HttpCluster;
let first: unknown[];
beforeAll(async () => {
  http = await HttpCluster.calm();
  first = await pay();
  const value = 'v'.repeat(100);
  const clicks = Array.from({ length: REMEMBERED_PUSHES_MAX + 5000 }, (_, at) => `click-${at}`);
  await clientOf(http).appendMany(clicks.map((idempotencyKey) => ({ key: 'click', value, idempotencyKey })));
  await until(
    SERVES_WITHIN_MS,
    'each node has a file of names',
    () => NODES.every((node) => readdirSync(http.cluster.directoryOf(node)).includes('names')) || undefined,
  );
});
afterAll(() => http.cluster.end());

/** Makes four payments, and returns their results. */
async function pay(): Promise<unknown[]> {
  const { index } = await clientOf(http).append('pay/1', '100', { idempotencyKey: 'pay-1' });
  const pushed = await http.push(1, 'pay/2', '100', { 'idempotency-key': 'pay-2' });
  const headers = { 'idempotency-key': 'pay-3', 'content-type': 'application/json' };
  const committed = await http.fetch(2, '/v1/transaction', { method: 'POST', headers, body: TRANSACTION });
  const logs = [{ key: 'pay/4', value: '100' }];
  const typed = await http.cluster
    .node(0)
    .expectOk(`transaction ${JSON.stringify({ logs, idempotencyKey: 'pay-4' })}`);
  return [index, await pushed.json(), await committed.json(), typed];
}

async function expectOnce(): Promise<void> {
  expect(await pay()).toEqual(first);
  const log = clientOf(http);
  await expect(log.append('refund/1', '100', { idempotencyKey: 'pay-1' })).rejects.toMatchObject({
    code: 'NONCE_REUSED',
  });
  expect(await all(log.scan({ keyPrefix: 'pay/' }))).toHaveLength(4);
}

test('a late repeat gets its first result, and a reuse under another key is refused', expectOnce);

test.each<[string, (folder: string) => void]>([
  ['as they are', () => undefined],
  [
    'damaged',
    (folder) => readdirSync(folder).forEach((name) => writeFileSync(join(folder, name), 'x'.repeat(44))),
  ],
  ['removed', (folder) => rmSync(folder, { recursive: true })],
])(
  'after kill -9 of all nodes, with the files of names %s, a late repeat stores nothing',
  async (_, change) => {
    for (const node of NODES) await http.cluster.node(node).kill();
    for (const node of NODES) {
      change(join(http.cluster.directoryOf(node), 'names'));
      http.start(node);
    }
    await http.cluster.converged();
    await expectOnce();
  },
);

test('a trim removes the files of its segments, and a late repeat of a kept name still stores nothing', async () => {
  const log = clientOf(http);
  const files = () => NODES.flatMap((node) => readdirSync(join(http.cluster.directoryOf(node), 'names')));
  await until(
    SERVES_WITHIN_MS,
    'the files are written anew',
    () => files().length >= NODES.length || undefined,
  );
  const kept = await log.append('kept', 'v', { idempotencyKey: 'kept' });
  await log.trim(kept.index - 1);
  await until(SERVES_WITHIN_MS, 'no file is left', () => files().length === 0 || undefined);
  expect(await log.append('kept', 'v', { idempotencyKey: 'kept' })).toEqual(kept);
});
