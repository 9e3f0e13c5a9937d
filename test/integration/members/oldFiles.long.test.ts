import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { NODE } from '../../support/processes/programs';
import { freeStartPort } from '../../support/ports';
import { Operator } from '../../support/cluster/Operator';

/** Real nodes whose cluster.json and register disagree, and the cures of docs/recovery.md. */

let person: Operator;
afterEach(() => person.cluster.end());

async function found(size: number) {
  person = await Operator.ofFounders(size);
  for (let node = 0; node < size; node++) person.cluster.start(node, {}, NODE);
  expect(await person.addLog(0)).toBe(1);
  return person.cluster;
}

test('a wiped founder with its first cluster.json forms no cluster while members contact it, and only warns once it has formed one', async () => {
  const cluster = await found(1);
  for (const number of [1, 2]) await person.bringIn(number, 0);
  await person.writeFile(0);
  const wipeFounder = async (env: NodeJS.ProcessEnv) => {
    await person.kill(0);
    rmSync(cluster.directoryOf(0), { recursive: true });
    cluster.start(0, env);
  };
  await wipeFounder(person.withFirstFile);
  expect(await person.see(/NO_LEADER|NOT_FOUND/, 0, 'get_log', '1')).toContain('NO_LEADER');
  expect(await cluster.node(0).info()).toMatchObject({
    membership: 'none',
    problem: expect.stringMatching(/will not form a new cluster.*members --write/) as string,
  });

  await person.kill(1, 2);
  await wipeFounder(person.withFirstFile);
  expect(await person.addLog(0)).toBe(1);
  for (const node of [1, 2]) cluster.start(node);
  await person.see(/it has begun a second cluster/, 0, 'info');
  expect(await person.addLog(0)).toBe(2);

  await wipeFounder({});
  expect(await person.addLog(0)).toBe(2);
  await cluster.converged();
});

test.each(['current', 'older'])(
  'a cluster whose members have changed moves to new addresses through its %s cluster.json, and keeps them',
  async (age) => {
    const cluster = await found(2);
    await person.bringIn(2, 0);
    if (age === 'current') await person.writeFile(0);
    let port = await freeStartPort();
    await person.kill(0, 1, 2);
    const addresses = () => readFileSync(person.file, 'utf8').match(/tcp:[^"]+/g);
    writeFileSync(
      person.file,
      readFileSync(person.file, 'utf8').replace(/tcp:[^"]+/g, () => `tcp://127.0.0.1:${port++}`),
    );
    const moved = addresses();
    cluster.startAll(NODE);
    expect(await person.addLog(1)).toBe(2);
    await person.see(/"problem":null/, 1, 'info');
    await person.writeFile(1);
    expect(addresses()).toEqual(moved);
    await person.bringIn(3, 2);
    await person.writeFile(3);
    expect(addresses()?.slice(0, 3)).toEqual(moved);
    expect(await person.addLog(3)).toBe(3);
    await cluster.converged();
  },
);

test('a member that missed a replacement, and the new member, both say which cluster.json lets them elect a leader', async () => {
  const cluster = await found(3);
  await person.kill(2);
  await person.bringIn(3, 1, ['replace_member', '0']);
  await person.kill(0, 1);
  cluster.start(2, person.withFirstFile);
  expect(await person.see(/changed while this node was away.*members --write/, 2, 'info')).not.toContain(
    'Start them',
  );
  await person.see(/higher here, copy FILE over the cluster.json of node 2/, 3, 'info');
  expect(await person.type(2, 'members', '--write', person.firstFile)).toMatch(/version 0.*do not copy it/);
  expect(await person.type(3, 'members', '--write', person.file)).toMatch(
    /version [1-9].*Copy it to the nodes/,
  );
  await person.restart(2);
  expect(await person.addLog(2)).toBe(2);
});

test('a removed member that returns to nodes with current files reports that it may have been removed', async () => {
  const cluster = await found(3);
  await person.kill(2);
  await person.see(/"waitsFor":null/, 0, 'remove_member', '2');
  await person.writeFile(0);
  for (const node of [0, 1]) await person.restart(node);
  cluster.start(2, person.withFirstFile);
  expect(await person.see(/by node 0, node 1. It may have been removed/, 2, 'info')).not.toContain(
    'firewall',
  );
  await person.see(/"problem":null/, 0, 'info');
  await person.kill(0, 1);
  await person.see(/1 of 3 members are reachable.*nothing listens/, 2, 'info');
});
