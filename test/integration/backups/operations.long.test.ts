import { mkdirSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '../../../src/client';
import { all } from '../../support/all';
import { BackupShell } from '../../support/cluster/BackupShell';
import { ChangingCluster } from '../../support/cluster/ChangingCluster';
import type { HttpCluster } from '../../support/cluster/HttpCluster';
import { urlsOf } from '../../support/cluster/transferShell';
import { section, textOf } from '../../support/pages';
import { freeStartPort } from '../../support/ports';
import { until } from '../../support/until';

/** Runs the manual's commands and the shipped scripts for backups on real nodes. */

const WITHIN_MS = 60_000;
const DAY_MS = 86_400_000;

let changing: ChangingCluster;
let http: HttpCluster;
let shell: BackupShell;
beforeEach(async () => {
  changing = await ChangingCluster.started();
  http = changing.http;
  shell = new BackupShell(http);
});
afterEach(() => http.cluster.end());

const stopAll = () => Promise.all(http.cluster.running.map((node) => node.kill()));

async function restore(member: number, words: string, variables = {}): Promise<void> {
  rmSync(http.cluster.directoryOf(member), { recursive: true });
  await shell.output(`restore --same-cluster ${words}`, { INDEX: String(member), ...variables });
}

/** The shell script in the `args` of a manifest. */
const scriptOf = (name: string): string =>
  /- \|\n([^]*?)\n +env:/.exec(textOf(`scripts/deploy/${name}`))?.[1] ?? 'false';

test('the manual’s steps bring deleted pairs back, but no lock, and keep newer values', async () => {
  const config = changing.client.kv('config/');
  for (const key of ['lost', 'newer']) await config.put(key, 'old');
  const { index } = await config.put('lock', 'holder', { ttlMs: DAY_MS });
  await shell.output('kv delete --prefix config/ --yes');
  await config.put('newer', 'new');

  const port = await freeStartPort();
  const steps = section('docs/backup.md', 'Get deleted pairs back').replace(
    /\b(1041|3000|3100)\b/g,
    (number) => String(number === '1041' ? index : port + Number(number) - 3000),
  );
  const [find = '', scratch = '', exporting = '', program = ''] = [
    ...steps.matchAll(/```\w+\n([^]*?)```/g),
  ].map(([, block]) => block);
  const variables = { MOKKA_URL: urlsOf(http) };
  expect((await shell.script(find, variables).ended).stdout).toContain(`{"index":${index + 1},`);
  const node = shell.script(scratch.replace(/^.* node$/m, 'exec $&'));
  try {
    const isReady = async () => (await fetch(`http://127.0.0.1:${port + 100}/readyz`).catch(() => null))?.ok;
    await until(
      WITHIN_MS,
      'the scratch node is ready',
      async () => (await isReady()) === true || undefined,
      () => node.printed,
    );
    writeFileSync(join(shell.folder, 'put-back.mjs'), program);
    const putBack = 'node put-back.mjs < lost.ndjson';
    const first = await shell.script(`${exporting} ${putBack}`, variables).ended;
    expect([first.status, first.stdout]).toEqual([0, expect.stringContaining('config/lost is back')]);
    const second = await shell.script(putBack, variables).ended;
    expect([second.status, second.stdout]).toEqual([0, expect.not.stringContaining('config/lost')]);
  } finally {
    node.child.kill('SIGKILL');
  }
  expect(await all(config.list())).toMatchObject([
    { key: 'lost', value: 'old' },
    { key: 'newer', value: 'new' },
  ]);
});

test('a restore undoes a trim, a member of another point is refused, and a new series begins', async () => {
  const log = changing.client;
  for (const value of ['1', '2', '3']) await log.append('key', value);
  await shell.output('backup --into backups');
  await log.trim(2);
  await shell.output('backup --into backups');
  await stopAll();
  for (const member of [0, 1]) await restore(member, '--until 3 backups');
  await restore(2, 'backups');
  for (const member of [0, 1, 2]) changing.restart(member);

  const restored = connect({ endpoints: `http://127.0.0.1:${http.portOf(0)}`, token: http.token });
  await restored.append('key', '4');
  expect(await all(restored.scan({ from: 1 }))).toHaveLength(4);
  const other = http.cluster.node(2);
  await until(
    WITHIN_MS,
    'the other is refused',
    async () => /backup/.exec((await other.info()).problem ?? '') ?? undefined,
  );
  expect(await other.info()).toMatchObject({ index: 3, leader: null });
  expect(await shell.output('backup --into backups')).toContain(
    'new series, because the cluster has another identity',
  );
});

test('a series continues through a change of members and a first transaction, and restores both', async () => {
  await changing.client.append('key', 'first');
  await shell.output('backup --into backups');
  await changing.remove(2);
  await changing.client.transaction((tx) => {
    tx.append('key', 'second');
    tx.kv().put('pair', 'value');
  });
  expect(await shell.result('backup --into backups')).toMatchObject({ newSeries: null, lastIndex: 3 });
  await shell.output('members --write "$CLUSTER_CONFIG"');
  await stopAll();
  for (const member of [0, 1]) await restore(member, 'backups');
  for (const member of [0, 1]) changing.restart(member);
  expect(await changing.client.kv().get('pair')).toMatchObject({ value: 'value' });
  expect((await changing.settled()).members).toHaveLength(2);
});

const OF_UNIT =
  /^ExecStart=.*'\\\n([^']*)'/m.exec(textOf('scripts/deploy/mokka-cluster-backup@.service'))?.[1] ?? 'false';

test.each([
  ['the timer', OF_UNIT.replaceAll('$$', '$'), false],
  ['the timer with MOKKA_URL', OF_UNIT.replaceAll('$$', '$'), true],
  ['the CronJob', scriptOf('kubernetes-backup.yaml'), true],
])(
  'the script of %s begins a new series after a week, where the old one ends',
  async (_, script, isRemote) => {
    const folder = join(shell.folder, 'backups');
    mkdirSync(folder);
    const counts: number[] = [];
    for (const days of [6.9, 7.1, 0]) {
      await changing.client.append('key', 'value');
      const run = shell.script(
        `cd backups\n${script}`,
        isRemote ? { MOKKA_URL: urlsOf(http), DATA_DIR: 'none' } : {},
      );
      expect(await run.ended).toMatchObject({ status: 0, stderr: '' });
      counts.push(readdirSync(folder).length);
      const time = new Date(Date.now() - days * DAY_MS);
      for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }))
        utimesSync(join(folder, name), time, time);
    }
    expect(counts).toEqual([1, 1, 2]);
    expect(await shell.output('verify backups/000001')).toContain('to log 3 ');
  },
);

/** The script that the manual gives to `sh` for a restore. */
const stepsOf = (heading: string): string =>
  RegExp(`### ${heading}\n[^]*? -ec '\n([^']*)'`).exec(textOf('docs/services.md'))?.[1] ?? 'false';

test.each([
  ['systemd', stepsOf('With systemd')],
  ['Docker', stepsOf('With Docker')],
  ['Kubernetes', scriptOf('kubernetes-restore.yaml')],
])(
  'the restore script for %s replaces each node’s data twice, unless the restore fails',
  async (_, steps) => {
    const run = (member: number, from: string) => {
      const script = steps.replace(/\S+backups$/m, join(shell.folder, from));
      return shell.script(`cd "$DATA_DIR"\n${script}`, { INDEX: String(member) }).ended;
    };
    const pairs = () => connect({ endpoints: urlsOf(http).split(','), token: http.token }).kv();
    for (const kept of ['first', 'second']) {
      await pairs().put('pair', kept);
      await shell.output('backup --into backups');
      await pairs().put('pair', 'lost');
      await stopAll();
      expect(await run(0, 'missing')).toMatchObject({ status: 11 });
      expect(readdirSync(http.cluster.directoryOf(0))).toContain('marker.json');
      for (const member of [0, 1, 2]) expect(await run(member, 'backups')).toMatchObject({ status: 0 });
      for (const member of [0, 1, 2]) changing.restart(member);
      expect(await pairs().get('pair')).toMatchObject({ value: kept });
    }
  },
);

test('a cluster that was restored to before its trim, and then got a pair, has a whole single file', async () => {
  for (const value of ['1', '2', '3', '4']) await changing.client.append('key', value);
  await changing.client.trim(2);
  await shell.output('backup --into backups');
  await stopAll();
  for (const member of [0, 1, 2]) await restore(member, '--until 3 backups');
  for (const member of [0, 1, 2]) changing.restart(member);
  const restored = connect({ endpoints: urlsOf(http).split(','), token: http.token });
  for (const value of ['4', '5']) await restored.kv().put('pair', value);
  const script = ['backup single', 'verify single', 'restore --same-cluster --until 4 single'];
  for (const words of script) {
    const variables = words.startsWith('restore') ? { INDEX: '0', DATA_DIR: 'scratch' } : {};
    expect(await shell.start(words, variables).ended).toMatchObject({ status: 0, stderr: '' });
  }
});
