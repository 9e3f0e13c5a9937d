import { readdirSync } from 'node:fs';
import { REMEMBERED_PUSHES_MAX } from '../../src/limits/log';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { clientOf } from '../support/cluster/transferShell';
import { RELEASED, TODAY } from './Release';

test('a name that the last release has forgotten is known right after the upgrade', async () => {
  const http = await HttpCluster.calm({}, RELEASED.node);
  const { cluster } = http;
  const pay = () => clientOf(http).append('pay', '100', { idempotencyKey: 'pay-1' });
  try {
    const first = await pay();
    const click = { key: 'click', value: 'v'.repeat(100) };
    await clientOf(http).appendMany(Array.from({ length: REMEMBERED_PUSHES_MAX + 5000 }, () => click));
    await cluster.converged();
    for (const node of [0, 1, 2]) await cluster.node(node).kill();
    expect(readdirSync(cluster.directoryOf(0))).not.toContain('names');
    for (const node of [0, 1, 2]) http.start(node, TODAY.node);
    expect(await pay()).toEqual(first);
  } finally {
    await cluster.end();
  }
});
