import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { clientOf, urlsOf } from '../../support/cluster/transferShell';
import { mountSmall, unless, unmount, whyNoMount } from '../../support/processes/disturbances';
import { readAll } from '../../support/storage/backupFixture';
import { until } from '../../support/until';
import { missing, PROXIES, ReverseProxy } from '../http/proxies/ReverseProxy';
import { BackupShell } from '../../support/cluster/BackupShell';

/** `backup --url` of a trimmed log of 20 MB, while nodes, links, disks and the program itself fail. */

const LOGS = 2000;

let http: HttpCluster;
let shell: BackupShell;
const endings: (() => unknown)[] = [];
beforeAll(async () => {
  http = await HttpCluster.calm();
  const log = clientOf(http);
  await log.kv().put('pair', 'é');
  await log.appendMany(Array.from({ length: LOGS - 1 }, () => ({ key: 'k', value: 'é'.repeat(5000) })));
  await log.trim(10);
});
beforeEach(async () => {
  for (const index of [0, 1, 2]) if (http.cluster.node(index).hasEnded) http.start(index);
  await healthy(http.cluster);
  await http.cluster.converged();
  shell = new BackupShell(http);
});
afterEach(() => Promise.all(endings.splice(0).map((end) => end())));
afterAll(() => http.cluster.end());

async function expectWhole(path: string): Promise<void> {
  expect(await shell.output(`verify ${path}`)).toContain(`to log ${LOGS} `);
}

/** The address of a link to node 0, which calls `onHalf` in the midst of the third response with entries. */
async function watchedLink(onHalf: () => unknown): Promise<string> {
  let left = 5_000_000;
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    const far = connect(http.portOf(0), '127.0.0.1');
    sockets.push(near, far);
    near.on('error', () => far.destroy()).pipe(far);
    far.on('error', () => near.destroy()).pipe(near);
    far.on('data', ({ length }: Buffer) => {
      if (left > 0 && (left -= length) <= 0) onHalf();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  endings.push(() => [server.close(), sockets.map((socket) => socket.destroy())]);
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test('a read token gets the same file as a local backup, with its receipts', async () => {
  const MOKKA_TOKEN = await http.createToken('--scope', 'read');
  await shell.output('backup local');
  const remote = shell.start(`backup --url ${urlsOf(http)} remote`, {
    MOKKA_TOKEN,
    MOKKA_URL: 'x',
    DATA_DIR: 'x',
  });
  expect(await remote.ended).toMatchObject({ status: 0, stderr: '' });
  expect(await shell.script('cmp local remote').ended).toMatchObject({ status: 0 });
  expect(readAll(join(shell.folder, 'remote')).head.receipts?.first).toBe(1);
});

test.each([
  ['--scope append', 'read'],
  ['--scope read --prefix k', 'needs a token without prefixes'],
])('a token with %s is refused', async (options, reason) => {
  const MOKKA_TOKEN = await http.createToken(...options.split(' '));
  const { stderr } = await shell.start(`backup --url ${urlsOf(http)} file`, { MOKKA_TOKEN }).ended;
  expect(stderr).toMatch(RegExp(`^FORBIDDEN: .*${reason}`));
  const path = `/v1/backup/entries?identity=${await http.cluster.identity()}&from=99&to=99`;
  expect((await http.fetch(0, path, { headers: { authorization: `Bearer ${MOKKA_TOKEN}` } })).status).toBe(
    403,
  );
});

test.each([
  ['of another identity', `identity=${'ab'.repeat(16)}&from=99&to=99`, 'POSITION_FOREIGN'],
  ['whose end does not exist', 'from=99&to=9999', 'POSITION_FOREIGN'],
  ['that are trimmed, but still in a segment', 'from=2&to=99', 'TRIMMED'],
  ['of an empty range', 'from=99&to=98', 'BAD_ARGUMENT'],
])('a request for entries %s is refused', async (_, query, code) => {
  const answer = await http.fetch(1, `/v1/backup/entries?${query}&identity=${await http.cluster.identity()}`);
  expect(await answer.json()).toMatchObject({ code });
});

for (const name of PROXIES)
  unless(missing(name))(`a backup works through ${name} in front of three nodes`, async () => {
    const proxy = await ReverseProxy.start(
      name,
      [0, 1, 2].map((index) => http.portOf(index)),
    );
    endings.push(() => proxy.stop());
    await shell.output(`backup --into backups --url http://127.0.0.1:${proxy.port}`);
    await expectWhole('backups');
  });

test.each(['SIGKILL', 'SIGSTOP'] as const)(
  'the copy continues at another node after %s of its own',
  async (signal) => {
    const node = http.cluster.node(0);
    const other = http.cluster.node(1);
    // The other node is frozen until then, so that the copy begins at this one.
    other.signalGroup('SIGSTOP');
    await http.cluster.leader([node, http.cluster.node(2)]);
    const url = await watchedLink(() => {
      node.signalGroup(signal);
      other.signalGroup('SIGCONT');
    });
    endings.push(() => node.kill());
    await shell.output(`backup --into backups --url ${url},http://127.0.0.1:${http.portOf(1)}`);
    await expectWhole('backups');
  },
);

test.each([
  ['SIGKILL', [expect.stringMatching(/^partial-/)]],
  ['SIGTERM', []],
] as const)('a backup that gets %s leaves its folder valid', async (signal, left) => {
  await shell.output('backup --into backups');
  const url = await watchedLink((): boolean => backup.child.kill(signal));
  const backup = shell.start(`backup --into backups --full --url ${url}`);
  expect(await backup.ended).toMatchObject({ signal });
  expect(readdirSync(join(shell.folder, 'backups')).sort()).toEqual(['000001', ...left]);
  await expectWhole('backups');
  expect(await shell.result('backup --into backups')).toMatchObject({ newSeries: null });
});

unless(whyNoMount())('a backup onto a full disk fails, and leaves its folder valid', async () => {
  const folder = join(shell.folder, 'backups');
  mountSmall(folder, 30);
  try {
    await shell.output('backup --into backups');
    const { status, stderr } = await shell.start('backup --into backups --full').ended;
    expect([status, stderr]).toEqual([11, expect.stringContaining('no space left')]);
    expect(readdirSync(folder)).toEqual(['000001']);
    await expectWhole('backups');
  } finally {
    unmount(folder);
  }
});

test.each([1, 20_000])(
  '%i damaged bytes at a node are taken from another, and stop it only in a local backup',
  async (length) => {
    const directory = http.cluster.directoryOf(0);
    const folder = join(directory, 'log');
    await until(60_000, 'the first segment is full', () => readdirSync(folder)[1]);
    const segment = join(folder, readdirSync(folder).sort()[0] ?? '');
    writeFileSync(segment, readFileSync(segment).fill(0, 9_000_000, 9_000_000 + length), { flag: 'r+' });
    const other = http.cluster.node(1);
    other.signalGroup('SIGSTOP');
    endings.push(() => other.signalGroup('SIGCONT'));
    await http.cluster.leader([http.cluster.node(0), http.cluster.node(2)]);
    const urls = [0, 1].map((index) => `http://127.0.0.1:${http.portOf(index)}`);
    const remote = shell.start(`backup --into backups --url ${urls.join()}`);
    await until(
      60_000,
      'the backup warns',
      () => remote.stderr.includes(`warning: ${urls[0]}`) || undefined,
      () => remote.printed,
    );
    other.signalGroup('SIGCONT');
    expect(await remote.ended).toMatchObject({ status: 0 });
    await expectWhole('backups');
    expect(await http.cluster.node(0).info()).toMatchObject({ index: LOGS });

    expect((await shell.start('backup file').ended).status).not.toBe(0);
    expect(readdirSync(shell.folder)).toEqual(['backups', 'node_modules']);
    await http.cluster.node(0).exited;
    expect(http.cluster.node(0).lastWords).toContain('DATA_DAMAGED');
    rmSync(directory, { recursive: true });
  },
);
