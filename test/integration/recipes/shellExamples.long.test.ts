import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LogClient } from '../../../src/client';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { logsIn } from '../../support/cluster/transferShell';
import { textOf, blocksOf } from '../../support/pages';
import { unless } from '../../support/processes/disturbances';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';
import { clientOf, environmentOf, STEP_MS_MAX } from './examples';

/** The shell examples of the reference pages, as they are printed. */

let http: HttpCluster;
let log: LogClient;
let cwd: string;

beforeAll(async () => {
  http = await HttpCluster.calm();
  log = clientOf(http);
  // The example of a transaction names these indexes.
  const others = (count: number) => Array.from({ length: count }, () => ({ key: 'other', value: '' }));
  await log.appendMany([...others(11), { key: 'stock/tea', value: '5', kv: 'put' }, ...others(4)]);
});
afterAll(async () => {
  await log.close();
  await http.cluster.end();
});
beforeEach(() => {
  cwd = temporaryFolder();
  symlinkSync(http.cluster.dataDirectory, join(cwd, 'data'));
  writeFileSync(join(cwd, 'send-invoices'), '#!/bin/sh\necho "sent $1 $MOKKA_LOCK_INDEX"\n', { mode: 0o755 });
});

/** Runs the first block of a page that has this text. Its status is that of its last command. */
function run(page: string, text: string): Promise<Ending> {
  const block = blocksOf(textOf(`docs/${page}.md`), 'bash').find((code) => code.includes(text));
  if (block === undefined) throw new Error(`${page}.md has no example with ${text}`);
  const script = block.replaceAll('npx mokka-cluster', `"${process.execPath}" "${MOKKA_CLUSTER[0]}"`);
  const env = { ...http.cluster.environmentOf(0), ...environmentOf(http) };
  return runToEnd(['bash', '-c', script], { cwd, env });
}

async function outputOf(page: string, text: string): Promise<string> {
  const ending = await run(page, text);
  expect(ending).toMatchObject({ status: 0 });
  return ending.stdout;
}

describe('commands.md', () => {
  test('the transaction sells one tea, and fails its condition when it is repeated', async () => {
    await outputOf('commands', 'ifNoLogAfter');
    expect((await run('commands', 'ifNoLogAfter')).stderr).toContain('CONDITION_FAILED');
    expect(await log.kv().get('stock/tea')).toMatchObject({ value: '4', index: 17 });
    expect(await log.kv().get('order/17')).toMatchObject({ value: 'tea', index: 18 });
  });

  test('hold runs its command with the index of the lock', async () => {
    expect(await outputOf('commands', 'hold --ttl 10s')).toMatch(/^sent --all \d+\n$/);
  });

  test('the claim of the day runs the job, and a second claim of that day does not', async () => {
    const first = await outputOf('commands', 'runs/billing');
    const second = await run('commands', 'runs/billing');
    // Midnight may lie between the two.
    const days = (await log.entries({ from: 1, keyPrefix: 'runs/billing/' })).logs.map(
      (entry) => entry.log.key,
    );
    expect(new Set(days).size).toBe(days.length);
    expect(`${first}${second.stdout}`.match(/^sent --all/gm)).toHaveLength(days.length);
  });

  test('hold in parentheses outlives its shell, writes to its file, and releases the lock', async () => {
    await outputOf('commands', 'billing.log');
    const file = join(cwd, 'billing.log');
    const hasRun = () => existsSync(file) && /^sent --all \d+$/m.test(readFileSync(file, 'utf8'));
    await until(STEP_MS_MAX, 'the job has run', () => hasRun() || undefined);
    await until(
      STEP_MS_MAX,
      'the lock is free',
      async () => (await log.kv().get('locks/billing')) === null || undefined,
    );
    const last = await log.latest('locks/billing');
    expect([last?.kv, last?.expired]).toEqual(['delete', undefined]);
  });

  test('two lines at the socket get two lines of JSON', async () => {
    const lines = (await outputOf('commands', 'commands.sock')).trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
      { command: 'add_log', ok: true, result: { log: { key: 'order', value: { value: 'tea' } } } },
      { command: 'get_log', ok: true, result: { index: 1 } },
    ]);
  });
});

test('the order of import.md is exported with the digits of its price', async () => {
  await outputOf('import', 'export --key');
  expect(logsIn(readFileSync(join(cwd, 'order-17.ndjson'), 'utf8'))).toEqual([
    ['order-17', '{"item":"tea","price":1.10}'],
  ]);
});

test.each(['billing/', 'shop/orders/'])(
  'the token of tokens.md for %s reads only that prefix',
  async (prefix) => {
    const token = (await outputOf('tokens', `--prefix ${prefix}`)).trim();
    const statusOf = async (key: string) =>
      (await http.fetch(0, `/v1/kv/${key}`, { headers: { authorization: `Bearer ${token}` } })).status;
    await until(
      STEP_MS_MAX,
      'the token is known',
      async () => (await statusOf('other')) !== 401 || undefined,
    );
    expect([await statusOf(`${prefix}missing`), await statusOf('other')]).toEqual([404, 403]);
  },
);

unless(process.platform === 'linux' ? null : 'the example needs GNU tools')(
  'the line of backup.md that removes old series keeps the last three',
  async () => {
    const series = ['000001', '000002', '000003', '000004', '000005'];
    for (const name of series) mkdirSync(join(cwd, 'backups', name), { recursive: true });
    await outputOf('backup', 'xargs');
    expect(readdirSync(join(cwd, 'backups'))).toEqual(series.slice(2));
  },
);
