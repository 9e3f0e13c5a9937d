import { existsSync, mkdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { Operator } from '../../support/cluster/Operator';
import { until } from '../../support/until';

test('a node serves its pairs although their cache cannot be read, removed or written', async () => {
  const operator = await Operator.ofFounders(1);
  const { cluster } = operator;
  const path = join(cluster.directoryOf(0), 'pairs');
  const saved = () =>
    until(
      SERVES_WITHIN_MS,
      'the cache is saved',
      () => (existsSync(path) && statSync(path).isFile()) || undefined,
    );
  const startAfter = async (damage: () => void, value: string): Promise<void> => {
    await operator.kill(0);
    rmSync(path, { recursive: true, force: true });
    damage();
    cluster.start(0);
    await operator.see(/"value":"first"/, 0, 'kv', 'get', 'a');
    await operator.type(0, 'kv', 'put', 'b', value);
    await operator.see(new RegExp(`"value":"${value}"`), 0, 'kv', 'get', 'b');
  };
  try {
    cluster.start(0);
    await cluster.leader();
    await operator.type(0, 'kv', 'put', 'a', 'first');
    await saved();
    // Even root cannot open a link to itself, or a folder.
    await startAfter(() => symlinkSync(path, path), 'link');
    await saved();
    await startAfter(() => mkdirSync(path), 'folder');
    await startAfter(() => mkdirSync(`${path}.new`), 'unfinished');
  } finally {
    await cluster.end();
  }
});
