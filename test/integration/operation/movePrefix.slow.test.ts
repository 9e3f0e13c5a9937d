import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, consume, type LogClient } from '../../../src/client';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { all } from '../../support/all';
import { CALM, Cluster } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { section } from '../../support/pages';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';

/** The commands of docs/operation.md, "Move a prefix", on two real clusters of one member. */

const [DEFINE = '', CHECK = '', COPY = '', CLEAN_UP = ''] = [
  ...section('docs/operation.md', 'When one cluster is not enough').matchAll(/```bash\n([^]*?)```/g),
].map(([, block]) => block);

/** The session outlasts the test. */
const SESSION_TTL_MS = 3_600_000;
/** The longest TTL of a lock, so that a busy machine loses none. */
const LOCK_TTL_MS = 300_000;

interface StartedCluster {
  readonly url: string;
  readonly admin: LogClient;
  /** The client of the service, whose token has its prefix. */
  readonly billing: LogClient;
}

const clusters: Cluster[] = [];
const clients: LogClient[] = [];
afterEach(async () => {
  await Promise.all(clients.map((client) => client.close()));
  await Promise.all(clusters.map((cluster) => cluster.end()));
});

async function startCluster(adminTokenFile: string): Promise<StartedCluster> {
  const cluster = await Cluster.createWithOwnKeys({}, CALM, [generateKeyPair()]);
  clusters.push(cluster);
  const http = await HttpCluster.of(cluster);
  writeFileSync(adminTokenFile, http.token);
  const url = `http://127.0.0.1:${http.portOf(0)}`;
  const token = await http.createToken('--scope', 'read,append', '--prefix', 'billing/');
  const admin = connect({ endpoints: url, token: http.token });
  const billing = connect({ endpoints: url, token });
  clients.push(admin, billing);
  return { url, admin, billing };
}

/** Runs a block of the page, and returns its output. */
async function runBlock(block: string, cwd: string, urls: NodeJS.ProcessEnv): Promise<string> {
  const script = DEFINE.replaceAll('npx mokka-cluster', '"$NODE" "$PROGRAM"') + block;
  const env = { ...process.env, ...urls, NODE: process.execPath, PROGRAM: MOKKA_CLUSTER[0] };
  const ending = await runToEnd(['bash', '-ec', script], { cwd, env });
  if (ending.status !== 0) throw new Error(`${block} failed: ${ending.stderr}`);
  return ending.stdout;
}

/** Appends an invoice under a lock, and only then runs the mailer. Returns the invoices that it has mailed. */
async function runService(log: LogClient, invoice: string): Promise<string[]> {
  const lock = await log.kv('billing/locks/').hold('job', 'host', { ttlMs: LOCK_TTL_MS });
  const { index } = await log.append('billing/invoices', invoice);
  await lock.release();
  const mailed: string[] = [];
  const options = { keyPrefix: 'billing/invoices', ttlMs: LOCK_TTL_MS };
  const mailer = consume(log, 'billing/mailer', options, ({ value }, { tx }) => {
    mailed.push(value);
    tx.kv('billing/mailed/').put(value, 'yes');
  });
  await mailer.handled(index);
  await mailer.stop();
  return mailed;
}

async function pairKeysOf(log: LogClient, prefix: string): Promise<string[]> {
  return (await all(log.kv(prefix).list())).map(({ key }) => key);
}

test('a prefix that moves by the documented commands keeps its data, and no event is repeated or skipped', async () => {
  const folder = temporaryFolder();
  const source = await startCluster(join(folder, 'old.token'));
  const target = await startCluster(join(folder, 'new.token'));
  const urls = { OLD_URL: source.url, NEW_URL: target.url };
  await source.admin.kv().put('shop/stock', '5');
  const session = await source.billing.kv().put('billing/session', 'ann', { ttlMs: SESSION_TTL_MS });
  await source.admin.trim(session.index);
  expect(await runService(source.billing, 'before')).toEqual(['before']);

  expect(await runBlock(CHECK, folder, urls)).toMatch(/^billing\/mailer +billing\/invoices +nobody /m);
  await runBlock(COPY, folder, urls);

  expect(await runService(target.billing, 'after')).toEqual(['after']);
  const invoices = await all(target.billing.scan({ key: 'billing/invoices' }));
  expect(invoices.map(({ log }) => log.value.value)).toEqual(['before', 'after']);
  expect(await pairKeysOf(target.billing, 'billing/')).toEqual(['mailed/after', 'mailed/before', 'session']);
  const moved = await target.billing.kv().get('billing/session');
  expect(moved?.value).toBe('ann');
  expect(moved?.ttlMs).toBeLessThan(SESSION_TTL_MS);
  expect(await pairKeysOf(target.admin, 'shop/')).toEqual([]);

  await runBlock(CLEAN_UP, folder, urls);
  expect(await pairKeysOf(source.admin, '')).toEqual(['shop/stock']);
});
