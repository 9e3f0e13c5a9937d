import { existsSync, readdirSync, readFileSync, rmSync, watch } from 'node:fs';
import { join } from 'node:path';
import { connect, type LogClient, type LogEntry } from '../../../src/client';
import { REWRITE_NAME } from '../../../src/storage/erasure/SegmentRewrite';
import { SEGMENTS_FOLDER } from '../../../src/storage/segments/Segments';
import { isMissing } from '../../../src/system/systemErrors';
import { BackupShell } from '../../support/cluster/BackupShell';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { clientOf } from '../../support/cluster/transferShell';
import { until } from '../../support/until';

/** A customer is erased on three real nodes, through kills, a lost disk and restores. */

const NODES = [0, 1, 2];
const CUSTOMER = 'customer/7/';
const SECRET = 'Ada-Lovelace-of-Ockham';
const ROUND_LOGS = 206;

let http: HttpCluster;
let shell: BackupShell;
let log: LogClient;
beforeEach(async () => {
  http = await HttpCluster.calm();
  shell = new BackupShell(http);
  log = clientOf(http);
});
afterEach(async () => {
  await log.close();
  await http.cluster.end();
});

/** The files below a folder that have the secret. */
function traces(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => {
      try {
        return readFileSync(path).includes(SECRET);
      } catch (error) {
        if (isMissing(error)) return false;
        throw error;
      }
    });
}

const tracesAt = (node: number): string[] => traces(http.cluster.directoryOf(node));
const killAll = () => Promise.all(http.cluster.running.map((node) => node.kill()));

/** Writes 12 MB, with the secret in an append, a put and a transaction. */
async function writeRound(round: number): Promise<void> {
  await log.append(`${CUSTOMER}visit`, `${SECRET} came ${round}`);
  await log.kv().put(`${CUSTOMER}name/${round}`, SECRET);
  await log.kv().put(`customer/70/name/${round}`, `Grace ${round}`);
  await log.transaction((tx) => {
    tx.append(`${CUSTOMER}order`, `tea for ${SECRET}`);
    tx.kv().put('stock', `left ${round}`);
    tx.kv().put(`${CUSTOMER}address`, `${SECRET} Park ${round}`);
  });
  await log.appendMany(
    Array.from({ length: 200 }, (_, at) => ({
      key: `other/${at}`,
      value: `${round}/${at} `.padEnd(60_000, 'x'),
    })),
  );
}

/** Deletes the customer's pairs, and returns the logs after a floor as the erasure must leave them. */
async function deletePairs(floor: number): Promise<unknown[]> {
  for (const { key } of await Array.fromAsync(log.kv(CUSTOMER).list())) await log.kv(CUSTOMER).delete(key);
  const logs = await Array.fromAsync(log.scan({ from: floor + 1 }));
  return logs.map((each) => {
    const isErased = each.log.value.value.includes(SECRET);
    return { ...briefOf(each), ...(isErased && { value: '', erased: true }) };
  });
}

function briefOf({ index, hash, erased, log: { key, value } }: LogEntry): object {
  return { index, hash, key, value: value.value, erased };
}

/** Kills all nodes as soon as one has an unfinished rewrite. */
async function killInRewrite(begin: () => unknown): Promise<void> {
  const directories = NODES.map((node) => http.cluster.directoryOf(node));
  const isRewriting = (): boolean => directories.some((each) => existsSync(join(each, REWRITE_NAME)));
  const killed = Promise.withResolvers<unknown>();
  const watchers = directories.map((directory) =>
    watch(join(directory, SEGMENTS_FOLDER), (change, name) => {
      if (change === 'change' && REWRITE_NAME.endsWith(`/${String(name)}`)) killed.resolve(killAll());
    }),
  );
  begin();
  await killed.promise.finally(() => watchers.forEach((watcher) => watcher.close()));
  expect(isRewriting()).toBe(true);
}

/** Starts the nodes, and waits until each says that it is done. It orders nothing. */
async function startUntilDone(nodes = NODES): Promise<void> {
  for (const node of nodes) http.start(node);
  await healthy(http.cluster);
  await http.cluster.converged();
  for (const node of NODES)
    await until(SERVES_WITHIN_MS, `node ${node} is done`, async () => {
      const head = (await (await http.fetch(node, '/v1/backup/head')).json()) as object;
      return ('hasErasures' in head && !('isErasing' in head)) || undefined;
    });
}

async function restoreAll(series: string): Promise<void> {
  await killAll();
  for (const node of NODES) {
    rmSync(http.cluster.directoryOf(node), { recursive: true });
    await shell.output(`restore --same-cluster ${series}`, { INDEX: String(node) });
  }
}

/** Checks that no file of a node has the secret, and that each node has these logs and pairs. */
async function expectErased(floor: number, logs: unknown[], pairs: unknown[]): Promise<void> {
  expect(NODES.flatMap(tracesAt)).toEqual([]);
  for (const node of NODES) {
    await using own = connect({ endpoints: `http://127.0.0.1:${http.portOf(node)}`, token: http.token });
    expect((await Array.fromAsync(own.scan({ from: floor + 1 }))).map(briefOf)).toEqual(logs);
    expect(await Array.fromAsync(own.kv().list())).toEqual(pairs);
  }
}

test('no file has an erased value after kills in rewrites, a lost disk and a restore, and all others stay', async () => {
  const floor = 100;
  await writeRound(0);
  await shell.output('backup --into backups');
  await log.trim(floor);
  for (const round of [1, 2, 3]) await writeRound(round);
  const logs = await deletePairs(floor);
  const pairs = await Array.fromAsync(log.kv().list());
  await shell.output('backup --into backups');
  await http.cluster.converged();
  for (const node of NODES) expect(tracesAt(node).filter((path) => path.endsWith('.seg'))).toHaveLength(3);

  const ending = new AbortController();
  await killInRewrite(() => log.erase({ keyPrefix: CUSTOMER, signal: ending.signal }).catch(() => undefined));
  ending.abort();
  await killInRewrite(() => NODES.forEach((node) => http.start(node)));
  rmSync(http.cluster.directoryOf(2), { recursive: true });
  await startUntilDone();
  await expectErased(floor, logs, pairs);

  const { stderr } = await shell.start('backup --into backups --full').ended;
  expect(stderr).toMatch(/erased values may still be in \S+000001: remove/);
  expect(traces(join(shell.folder, 'backups', '000002'))).toEqual([]);
  await shell.output('verify backups');

  await restoreAll('backups/000001');
  expect(tracesAt(0)).not.toEqual([]);
  // The node reads this line before it has carried out anything.
  expect(await http.start(0).getLog(3 * ROUND_LOGS + 1)).toMatchObject({
    erased: true,
    log: { value: { value: '' } },
  });
  await startUntilDone([1, 2]);
  await expectErased(floor, logs, pairs);

  await restoreAll('backups/000002');
  await startUntilDone();
  await expectErased(floor, logs, pairs);
  await killAll();
  for (const node of NODES) await shell.output(`verify ${http.cluster.directoryOf(node)}`);
});

test('a node that is restored from a series carries out an order that a later trim removes', async () => {
  await writeRound(0);
  await deletePairs(0);
  await shell.output('backup --into backups');
  await log.erase({ keyPrefix: CUSTOMER });
  const { index: floor } = await log.append('other', 'after the order');
  await shell.output('backup --into backups');
  await log.append('other', 'stays');
  await log.trim(floor);
  await shell.output('backup --into backups');
  const [logs, pairs] = [await deletePairs(floor), await Array.fromAsync(log.kv().list())];
  await restoreAll('backups/000001');
  expect(tracesAt(0)).not.toEqual([]);
  await startUntilDone();
  await expectErased(floor, logs, pairs);
});
