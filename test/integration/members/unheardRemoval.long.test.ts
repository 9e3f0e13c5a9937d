import { cpSync, lstatSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NODE } from '../../programs';
import { Operator } from './Operator';

/** The restore of docs/members.md, "A removal and a lost disk". */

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

async function termOfLeader(node: number): Promise<number> {
  return Number(/"currentTerm":(\d+)/.exec(await person.see(/"leader":\d/, node, 'info'))?.[1]);
}

/** One node has saved the removal, and is stopped. The others get their earlier disks back, and go on in a later term. */
async function removeUnheard(): Promise<void> {
  const directories = UNAWARE.map((node) => person.cluster.directoryOf(node));
  await person.kill(...ALL);
  for (const path of directories)
    cpSync(path, `${path}.before`, { recursive: true, filter: (file) => !lstatSync(file).isSocket() });
  start(...ALL);
  await person.see(/"waitsFor":null/, AWARE, 'remove_member', String(REMOVED));
  const term = await termOfLeader(AWARE);
  await person.kill(...ALL);
  for (const node of UNAWARE) wipe(node);
  for (const path of directories) renameSync(`${path}.before`, path);
  do {
    await person.kill(...UNAWARE);
    start(...UNAWARE);
  } while ((await termOfLeader(REMOVED)) <= term);
}

test('a removed member that alone has the last log advises a backup, and its restore keeps that log', async () => {
  person = await Operator.ofFounders(2);
  start(AWARE, WIPED);
  expect(await person.addLog(AWARE)).toBe(1);
  await person.bringIn(REMOVED, AWARE);
  await removeUnheard();
  expect(await person.addLog(REMOVED)).toBe(2);
  await person.kill(...UNAWARE);
  wipe(WIPED);
  // The empty node must hear of the removal first. Otherwise the cluster mends itself.
  start(AWARE, WIPED);
  await person.see(/lost their data.*also on removed members/, AWARE, 'info');
  start(REMOVED);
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
