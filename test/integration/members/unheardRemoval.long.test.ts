import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig } from '../../../src/config/ClusterConfig';
import { openStore } from '../../../src/storage/durable/openStore';
import { NODE } from '../../support/processes/programs';
import { Operator } from '../../support/cluster/Operator';

/** The steps of docs/recovery.md, "A removal and a lost disk". */

const [AWARE, WIPED, REMOVED] = [0, 1, 2];
const UNAWARE = [WIPED, REMOVED];
const ALL = [AWARE, ...UNAWARE];

let person: Operator;
afterEach(() => person.cluster.end());

function start(...nodes: number[]): void {
  for (const node of nodes) person.cluster.start(node, {}, NODE);
}

function wipe(node: number): void {
  rmSync(person.cluster.directoryOf(node), { recursive: true });
}

/** Writes to a stopped node's disk what a leader writes before it sends a removal. No cut of real links would hit that moment. */
async function saveRemoval(): Promise<void> {
  const env = { INDEX: String(AWARE), CLUSTER_CONFIG: person.file, DATA_DIR: person.cluster.dataDirectory };
  const store = await openStore(readConfig(env));
  const register = store.memberRegister;
  if (!register) throw new Error('the members have never changed');
  const members = register.members.filter(({ number }) => number !== REMOVED);
  store.setMemberRegister?.({ ...register, members, version: register.version + 1 });
  store.close();
}

/** Waits until a node has the version of the members that another has. */
async function hasRegisterOf(sender: number, node: number): Promise<void> {
  const [version = ''] = /"version":\d+\D/.exec(await person.see(/"version":\d/, sender, 'members')) ?? [];
  await person.see(new RegExp(version), node, 'members');
}

/** Only the removed member has log 2, and nobody can be elected. */
beforeEach(async () => {
  person = await Operator.ofFounders(2);
  start(AWARE, WIPED);
  expect(await person.addLog(AWARE)).toBe(1);
  await person.bringIn(REMOVED, AWARE);
  await person.kill(...ALL);
  await saveRemoval();
  start(...UNAWARE);
  expect(await person.addLog(REMOVED)).toBe(2);
  await person.kill(...UNAWARE);
  wipe(WIPED);
  // The empty node must hear of the removal first. Otherwise the cluster mends itself.
  start(AWARE, WIPED);
  await person.see(/lost their data.*also on removed members/, AWARE, 'info');
  await hasRegisterOf(AWARE, WIPED);
  start(REMOVED);
});

test('a removed member’s last log is kept without a restore if the empty node meets that member first', async () => {
  await person.kill(AWARE, WIPED);
  wipe(WIPED);
  start(WIPED);
  await hasRegisterOf(REMOVED, WIPED);
  start(AWARE);
  expect(await person.addLog(AWARE)).toBe(3);
  await person.see(/"waitsFor":null/, AWARE, 'remove_member', String(REMOVED));
});

test('a removed member that alone has the last log advises a backup, and its restore keeps that log', async () => {
  await person.see(/Keep this node’s data directory.*backup --all/, REMOVED, 'info');

  const backupOf = (node: number): string => join(person.cluster.dataDirectory, `${node}.backup`);
  expect(await person.type(AWARE, 'backup', '--all', backupOf(AWARE))).toContain('last index 1');
  expect(await person.type(REMOVED, 'backup', '--all', backupOf(REMOVED))).toContain('last index 2');
  await person.writeFile(AWARE);
  await person.kill(...ALL);
  for (const node of [AWARE, WIPED]) {
    wipe(node);
    expect(await person.type(node, 'restore', '--same-cluster', backupOf(REMOVED))).toContain('restored to');
  }
  start(AWARE, WIPED);
  expect(await person.addLog(WIPED)).toBe(3);
});
