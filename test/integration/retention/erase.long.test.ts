import { readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Operator } from '../../support/cluster/Operator';
import { temporaryFolder } from '../../support/temporaryFolder';

/** The steps of docs/security.md, "Erase a value", on real nodes. */

const SECRET = 'a-value-to-erase';
const HEALTHY = /"membership":"voter".*"problem":null/;

let operator: Operator;
afterEach(() => operator.cluster.end());

function isOnDisk(node: number): boolean {
  const folder = operator.cluster.directoryOf(node);
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => join(folder, name))
    .some(
      (path) =>
        statSync(path, { throwIfNoEntry: false })?.isFile() === true && readFileSync(path).includes(SECRET),
    );
}

/** The value is in a put and in a copy. Its pair is deleted, and the log is trimmed up to the delete. */
async function deletedAndTrimmed(nodes: readonly number[]): Promise<void> {
  operator = await Operator.ofFounders(nodes.length);
  for (const node of nodes) operator.cluster.start(node);
  await operator.see(HEALTHY, 0, 'info');
  await operator.type(0, 'kv', 'put', 'secret', SECRET);
  await operator.type(0, 'kv', 'put', 'other', 'stays');
  await operator.type(0, 'trim', '2', '--yes');
  await operator.type(0, 'kv', 'delete', 'secret');
  await operator.type(0, 'trim', '3', '--yes');
  for (const node of nodes) await operator.see(/"floor":3/, node, 'info');
  await operator.cluster.converged();
  expect(nodes.filter(isOnDisk)).toEqual(nodes);
}

async function expectErased(nodes: readonly number[]): Promise<void> {
  for (const node of nodes) await operator.see(/"value":"stays"/, node, 'kv', 'get', 'other');
  await operator.kill(...nodes);
  expect(nodes.filter(isOnDisk)).toEqual([]);
}

test('a deleted and trimmed value stays on three disks, until each member has rejoined without its data', async () => {
  const nodes = [0, 1, 2];
  await deletedAndTrimmed(nodes);
  for (const node of nodes) {
    await operator.kill(node);
    rmSync(operator.cluster.directoryOf(node), { recursive: true });
    operator.cluster.start(node);
    await operator.see(HEALTHY, node, 'info');
  }
  await expectErased(nodes);
});

test('a deleted and trimmed value stays on the disk of a single member, until it is restored from a new backup', async () => {
  await deletedAndTrimmed([0]);
  const backup = join(temporaryFolder(), 'log.backup');
  await operator.type(0, 'backup', backup);
  await operator.kill(0);
  rmSync(operator.cluster.directoryOf(0), { recursive: true });
  await operator.type(0, 'restore', '--same-cluster', backup);
  operator.cluster.start(0);
  await expectErased([0]);
  expect(readFileSync(backup).includes(SECRET)).toBe(false);
});
