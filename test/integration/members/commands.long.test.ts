import type { LogEntry } from '../../../src/entry/Entry';
import { ChangingCluster } from '../../support/cluster/ChangingCluster';

const ADDED = 20;

test('members are added, removed and replaced while the cluster runs, and each has every log', async () => {
  const changing = await ChangingCluster.started();
  const { cluster } = changing;
  const logs: LogEntry[] = [];
  const add = async (): Promise<void> => {
    for (let n = 0; n < ADDED; n++) logs.push(await changing.client.append('key', `${logs.length}`));
  };
  try {
    await add();
    expect(await changing.add()).toBe(3);
    await add();
    await changing.settled();
    const { options } = await cluster.leader();
    await changing.remove(options.index);
    await add();
    await changing.settled();
    const others = changing.numbers.filter((number) => number !== 3);
    expect(await changing.replace(3, 'same address')).toBe(4);
    await add();
    const { members } = await changing.settled();
    expect(members.map(({ node, role }) => [node, role])).toEqual(
      [...others, 4].map((node) => [node, 'voter']),
    );
    // A node's own disk has the members, and the log.
    await cluster.node(4).kill();
    changing.restart(4);
    expect((await changing.commandOn([4], 'members')).members).toMatchObject(
      members.map(({ node, address, role }) => ({ node, address, role })),
    );
    await cluster.converged();
    for (const node of cluster.running)
      expect(await Promise.all(logs.map(({ index }) => node.getLog(index)))).toEqual(logs);
  } finally {
    await cluster.end();
  }
});
