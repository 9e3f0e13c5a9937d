import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { MemberStatus, NodeInfo } from '../../../src/api';
import { freeStartPort } from '../../support/ports';
import { Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { until } from '../../support/until';

/** What `info` says on a node when nothing can be committed at it: each cause in its own words, on real processes. */
jest.setTimeout(180_000);

/** Until a cause is reported, rather than an election in progress. */
const REPORTED_WITHIN_MS = 30_000;

let cluster: Cluster;
afterEach(() => cluster.end());

async function serving(): Promise<{ leader: number; followers: number[] }> {
  cluster = await Cluster.createBehindProxies();
  cluster.startAll();
  await (await cluster.leader()).addLog('before', 'it');
  await cluster.converged();
  // On a busy machine, the first leader may lose its term while the nodes still start.
  const { index: leader } = (await cluster.leader()).options;
  return { leader, followers: [0, 1, 2].filter((index) => index !== leader) };
}

async function expectProblem(node: NodeProcess, words: RegExp): Promise<void> {
  let info: NodeInfo | null = null;
  const poll = async (): Promise<true | undefined> => {
    info = await node.info();
    return words.test(info.problem ?? '') ? true : undefined;
  };
  await until(REPORTED_WITHIN_MS, `node ${node.options.index} says ${String(words)}`, poll, () =>
    JSON.stringify(info),
  );
}

/** Changes where a node believes that a member is: `tcp://` and what follows. */
function moveMember(inFileOf: number, member: number, address: string): void {
  const file = cluster.links.clusterFileOf(inFileOf);
  const content = JSON.parse(readFileSync(file, 'utf8')) as { members: { address: string }[] };
  const moved = content.members[member];
  if (moved === undefined) throw new Error(`no member ${member}`);
  moved.address = address;
  writeFileSync(file, JSON.stringify(content));
}

test('a follower cut off from only its leader names that leader in its problem, and recovers when the link heals', async () => {
  const { leader, followers } = await serving();
  const [blind = 0, other = 0] = followers;
  cluster.links.link(leader, blind).cut();
  await expectProblem(
    cluster.node(blind),
    new RegExp(
      `^Node ${leader} is the leader, as .* can be reached from here, but cannot reach this node at tcp://`,
    ),
  );
  cluster.links.link(blind, leader).cut();
  await expectProblem(
    cluster.node(blind),
    new RegExp(
      `^Node ${leader} is the leader, as node ${other} reports, but this node has no link to it: node ${leader} \\(for`,
    ),
  );
  expect((await cluster.node(other).info()).problem).toBeNull();
  cluster.links.healAll();
  await cluster.leader();
  expect((await cluster.node(blind).info()).problem).toBeNull();
});

test('a node whose own address changed reports that its peers cannot reach it there', async () => {
  const { leader, followers } = await serving();
  const [moved = 0] = followers;
  await cluster.node(moved).kill();
  const port = await freeStartPort();
  moveMember(moved, moved, `tcp://127.0.0.1:${port}`);
  await expectProblem(
    cluster.start(moved),
    new RegExp(
      `^Node \\d, node \\d can be reached from here, but cannot reach this node at tcp://127\\.0\\.0\\.1:${port}`,
    ),
  );
  expect((await cluster.node(leader).info()).problem).toBeNull();
});

test('a moved node that is needed for a majority reports that it is unreachable, and its peer reports the missing majority', async () => {
  const { leader, followers } = await serving();
  const [moved = 0, absent = 0] = followers;
  await cluster.node(moved).kill();
  await cluster.node(leader).addLog('not', 'there');
  await cluster.node(absent).kill();
  await cluster.node(leader).kill();
  moveMember(moved, moved, `tcp://127.0.0.1:${await freeStartPort()}`);
  const complete = cluster.start(leader);
  await expectProblem(
    cluster.start(moved),
    new RegExp(`^Node ${leader} can be reached from here, but cannot reach this node at tcp://`),
  );
  await expectProblem(complete, /^1 of 3 members are reachable and 2 are needed/);
});

test('all three nodes report a lost majority when two have lost their data', async () => {
  cluster = await Cluster.started();
  await cluster.node(0).addLog('before', 'it');
  await cluster.converged();
  for (const node of cluster.running) await node.kill();
  for (const index of [0, 1]) rmSync(cluster.directoryOf(index), { recursive: true });
  cluster.startAll();
  await expectProblem(
    cluster.node(2),
    /^2 of 3 members lost their data \(node [01], node [01]\), so no leader/,
  );
  await expectProblem(cluster.node(0), /^2 of 3 members lost their data \(this node, node 1\), so no leader/);
  await expectProblem(cluster.node(1), /^2 of 3 members lost their data \(this node, node 0\), so no leader/);
});

test('both running nodes report too few voters when one has lost its data and the third is down', async () => {
  cluster = await Cluster.started();
  await cluster.node(0).addLog('before', 'it');
  await cluster.converged();
  for (const node of cluster.running) await node.kill();
  rmSync(cluster.directoryOf(0), { recursive: true });
  cluster.start(0);
  cluster.start(1);
  const words = /^1 of 3 members can vote and 2 are needed: .* lost the data .* not reachable: node 2/;
  await expectProblem(cluster.node(1), words);
  await expectProblem(cluster.node(0), words);
});

test('a node’s problem names a peer’s host name that does not resolve', async () => {
  const { followers } = await serving();
  const [lonely = 0, other = 0] = followers;
  for (const node of cluster.running) await node.kill();
  moveMember(lonely, other, 'tcp://no-such-host.invalid:2000');
  await expectProblem(
    cluster.start(lonely),
    new RegExp(`^1 of 3 .*node ${other} \\(for \\d+ s: [^)]*no-such-host\\.invalid does not resolve`),
  );
});

test('status at a follower shows each member’s lag as the leader knows it', async () => {
  cluster = await Cluster.started();
  const leader = await cluster.leader();
  const [follower, frozen] = cluster.running.filter((node) => node !== leader);
  if (follower === undefined || frozen === undefined) throw new Error('three run');
  const behind = async (): Promise<(number | null)[]> => {
    const { members } = (await follower.expectOk('status')) as { members: MemberStatus[] };
    return members.map((member) => member.behind);
  };
  await leader.addLog('with', 'all');
  await until(SERVES_WITHIN_MS, 'all are up to date', async () =>
    (await behind()).every((count) => count === 0) ? true : undefined,
  );
  frozen.signalGroup('SIGSTOP');
  try {
    for (let count = 0; count < 5; count++) await leader.addLog('without', 'one');
    const expected = [0, 1, 2].map((index) => (index === frozen.options.index ? 5 : 0));
    await until(SERVES_WITHIN_MS, 'the frozen one is behind', async () =>
      JSON.stringify(await behind()) === JSON.stringify(expected) ? true : undefined,
    );
  } finally {
    frozen.signalGroup('SIGCONT');
  }
});

test('status at the new leader and at its follower shows the lag of a killed leader as unknown, until it is back', async () => {
  cluster = await Cluster.started();
  const killed = await cluster.leader();
  for (let count = 0; count < 5; count++) await killed.addLog('with', 'all');
  await killed.kill();
  await (await cluster.leader()).addLog('without', 'one');
  const { index } = killed.options;
  const lagAt = async (node: NodeProcess): Promise<number | null | undefined> =>
    ((await node.expectOk('status')) as { members: MemberStatus[] }).members[index]?.behind;
  await cluster.converged();
  expect(await Promise.all(cluster.running.map(lagAt))).toEqual([null, null]);
  cluster.start(index);
  for (const node of cluster.running)
    await until(SERVES_WITHIN_MS, 'it is up to date', async () => (await lagAt(node)) === 0 || undefined);
});
