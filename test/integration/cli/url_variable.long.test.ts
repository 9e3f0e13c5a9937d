import { rmSync } from 'node:fs';
import type { Ending } from '../../support/processes/StartedProgram';
import { Cluster } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { startShell } from './RemoteShell';

/** MOKKA_URL names the cluster `live`, and DATA_DIR `scratch`. Both have the demo keys. */

let live: HttpCluster;
let scratch: Cluster;
let url: string;
beforeAll(async () => {
  [live, scratch] = await Promise.all([HttpCluster.started(), Cluster.create()]);
  url = `http://127.0.0.1:${live.portOf(0)}`;
  await live.pushOnce('live');
});
afterAll(() => Promise.all([live.cluster.end(), scratch.end()]));

function run(line: string, env: NodeJS.ProcessEnv = {}): Promise<Ending> {
  const both = { MOKKA_URL: url, MOKKA_TOKEN: live.token, DATA_DIR: scratch.dataDirectory };
  return startShell({ ...both, ...env }, ...line.split(' ')).ended;
}

const ending = (status: number, stderr: string): object => ({
  status,
  stderr: expect.stringMatching(stderr) as string,
});

test('a trim is refused if DATA_DIR names a node of a cluster that has not formed', async () => {
  await scratch.start(0).info();
  expect(await run('trim 1 --yes')).toMatchObject(ending(2, 'a cluster of unknown identity'));
});

describe('with both clusters running', () => {
  beforeAll(async () => {
    for (const index of [0, 1, 2]) if (scratch.nodes[index] === undefined) scratch.start(index);
    await (await scratch.leader()).addLog('once', 'scratch');
  });

  test('a trim and a change of members are refused, and the error names both clusters', async () => {
    const refusal = ending(2, `${await live.cluster.identity()}.*${await scratch.identity()}`);
    expect(await run('trim 1 --yes')).toMatchObject(refusal);
    expect(await run('remove_member 2', { INDEX: undefined })).toMatchObject(refusal);
    scratch.node(0).signalGroup('SIGSTOP');
    expect(await run('trim 1 --yes').finally(() => scratch.node(0).signalGroup('SIGCONT'))).toMatchObject(
      refusal,
    );
    expect((await run('get_log 1')).stdout).toMatch(/^value +live$/m);
  });

  test('without a token, a command still goes to MOKKA_URL, even if that is the local cluster', async () => {
    const own = { MOKKA_TOKEN: '', DATA_DIR: live.cluster.dataDirectory };
    for (const line of ['get_log 1', 'members', 'export'])
      expect(await run(line, own)).toMatchObject(ending(1, '^UNAUTHENTICATED'));
  });

  test('a trim works with --url or --node, and if the named node is down or of the same cluster', async () => {
    const done = { status: 0, stdout: 'the log begins with 2\n' };
    const own = { DATA_DIR: live.cluster.dataDirectory, INDEX: '2' };
    expect(await run(`trim 1 --yes --url ${url}`)).toMatchObject(done);
    expect(await run('trim 1 --yes --node 0')).toMatchObject(done);
    expect(await run('trim 1 --yes', own)).toMatchObject(done);
    await scratch.node(0).kill();
    expect(await run('trim 1 --yes')).toMatchObject(done);
    // Without a marker, as on an empty disk, the node's members show its cluster.
    rmSync(`${live.cluster.directoryOf(2)}/marker.json`);
    expect(await run('trim 1 --yes', own)).toMatchObject(done);
  });
});
