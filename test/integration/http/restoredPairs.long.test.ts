import { join } from 'node:path';
import { connect } from '../../../src/client';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { errorOf } from '../../support/fakes/clientFixture';

test('after a restore in which the same index is a repair, a write with the earlier identity leaves that repair', async () => {
  const http = await HttpCluster.calm();
  const file = join(http.cluster.dataDirectory, 'log.backup');
  const log = connect({ endpoints: `http://127.0.0.1:${http.portOf(0)}`, token: http.token });
  const config = log.kv('config/');
  try {
    await config.put('flags', 'backed up');
    await http.backUp(file);
    const identity = await log.clusterIdentity();
    const { index: ifIndex } = await config.put('flags', 'lost');
    await http.restore(file);
    expect(await config.put('flags', 'repair')).toMatchObject({ index: ifIndex });

    const late = { ifIndex, identity };
    const alone = await errorOf(config.put('flags', 'late', late));
    const asLines = await Promise.all(
      [config.put('flags', 'late', late), config.delete('flags', late)].map(errorOf),
    );
    for (const { code } of [alone, ...asLines]) expect(code).toBe('POSITION_FOREIGN');
    expect(await config.get('flags')).toEqual({ key: 'flags', value: 'repair', index: ifIndex });
    await config.put('flags', 'next', { ifIndex, identity: await log.clusterIdentity() });
  } finally {
    await http.cluster.end();
  }
});
