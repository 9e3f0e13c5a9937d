import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { until } from '../../support/until';

/** The recovery of docs/backup.md, "Without a majority". */

test('a backup of the only survivor of kill -9 holds all 50 acknowledged logs with --all, and warns without it', async () => {
  // The leader must still lead when it takes a log without a quorum.
  const cluster = await Cluster.createWithOwnKeys({}, { heartbeat: 100, electionTimeout: 4000 });
  const { dataDirectory, configDirectory } = cluster;
  const run = (node: number, ...words: string[]) =>
    runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], {
      env: {
        ...process.env,
        INDEX: String(node),
        DATA_DIR: dataDirectory,
        CLUSTER_CONFIG: join(configDirectory, 'cluster.json'),
      },
    });
  try {
    cluster.startAll();
    const leader = await cluster.leader();
    const survivor = leader.options.index;
    const first = await leader.addLog('key', 'first');
    const logs = [
      first,
      ...(await Promise.all(Array.from({ length: 49 }, (_, at) => leader.addLog('key', `${at}`)))),
    ];
    for (const node of cluster.running) if (node !== leader) await node.kill();
    leader.addLog('key', 'unacknowledged').catch(() => undefined);
    await until(SERVES_WITHIN_MS, 'the last log is on its disk', async () =>
      (await run(survivor, 'info', '--json')).stdout.includes('"index":51') ? true : undefined,
    );
    await leader.kill();
    const inDoubt = 51 - (await cluster.start(survivor).info()).committedIndex;

    const part = await run(survivor, 'backup', '--unconfirmed', '--json', join(dataDirectory, 'part'));
    expect(part.stderr).toContain(`leaves out ${inDoubt} of the node's logs`);
    expect(JSON.parse(part.stdout)).toMatchObject({
      result: { lastTerm: first.term, lastIndex: 51 - inDoubt, leftOut: inDoubt, uncertain: 0 },
    });
    const file = join(dataDirectory, 'all');
    const all = await run(survivor, 'backup', '--all', file);
    expect(all).toMatchObject({ status: 0, stderr: '' });
    expect(all.stdout).toContain(`last term ${first.term}, last index 51; ${inDoubt} of the logs may never`);

    await cluster.node(survivor).kill();
    for (const node of [0, 1, 2]) {
      rmSync(cluster.directoryOf(node), { recursive: true });
      expect(await run(node, 'restore', '--same-cluster', file)).toMatchObject({ status: 0 });
    }
    cluster.startAll();
    const restored = await cluster.leader();
    expect(await Promise.all(logs.map(({ index }) => restored.getLog(index)))).toEqual(logs);
    expect((await restored.addLog('key', 'next')).index).toBe(52);
  } finally {
    await cluster.end();
  }
});
