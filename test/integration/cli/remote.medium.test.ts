import { HttpCluster } from '../../support/cluster/HttpCluster';
import { RemoteShell } from './RemoteShell';

let http: HttpCluster;
beforeAll(async () => (http = await HttpCluster.started()));
afterAll(() => http.cluster.end());

test('with node 0 killed, MOKKA_URL reaches the others, and without it the error names them', async () => {
  const shell = new RemoteShell(http);
  await http.cluster.node(0).kill();
  expect(await shell.start(0, 'add_log', 'color', 'dark', 'blue').ended).toMatchObject({ status: 0 });
  const [remote, local, down] = await Promise.all([
    shell.start(0, 'tail').ended,
    shell.overSocket(1, 'tail'),
    shell.overSocket(0, 'tail'),
  ]);
  expect(remote.stdout).toMatch(/^1 .* color +dark blue\n$/);
  expect(remote).toEqual(local);
  expect(down.status).toBe(1);
  expect(down.stderr).toMatch(/^NODE_UNREACHABLE: .*; nodes 1, 2 run on this machine: use --node 1\n$/);
});

test('after a trim, history has only logs on stdout, and its note on stderr', async () => {
  const node = http.cluster.node(1);
  const { index } = await node.addLog('size', 'old');
  await node.addLog('size', 'new');
  await node.expectOk(`trim ${index} --yes`);
  const { stdout, stderr } = await new RemoteShell(http).overSocket(1, 'history', 'size');
  expect(stdout).toMatch(/^\d+ .* size +new\n$/);
  expect(stderr).toContain(`the logs up to ${index} are trimmed`);
});
