import { connect } from '../../src/client';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { errorOf } from '../support/fakes/clientFixture';
import { unpackRelease } from './Release';

test('a node of 0.5.0 refuses the identity of a put clearly, and an upgraded follower of it checks it', async () => {
  const http = await HttpCluster.calm({}, unpackRelease('0.5.0').node);
  const { cluster } = http;
  const logAt = (at: number) =>
    connect({ endpoints: `http://127.0.0.1:${http.portOf(at)}`, token: http.token });
  try {
    const old = (await cluster.leader()).options.index;
    const identity = await logAt(old).clusterIdentity();
    const pairs = logAt(old).kv();
    const put = () => errorOf(pairs.put('a', '', { ifIndex: 0, identity }));
    const refused = { code: 'CHANGE_REFUSED', message: expect.stringContaining('identity') as string };
    // The first has a header, and the others are lines.
    expect(await put()).toMatchObject(refused);
    const batch = await Promise.all([pairs.put('b', ''), put(), pairs.put('c', '')]);
    expect(batch).toMatchObject([{ index: 1 }, refused, { index: 2 }]);
    expect((await pairs.list({ after: 'b', limit: 1 }).next()).value).toMatchObject({ key: 'c' });

    const upgraded = (old + 1) % 3;
    await cluster.node(upgraded).kill();
    http.start(upgraded);
    await healthy(cluster);
    const there = logAt(upgraded).kv();
    expect((await errorOf(there.put('a', '', { identity: 'ab'.repeat(16) }))).code).toBe('POSITION_FOREIGN');
    expect(await there.put('a', '', { ifIndex: 0, identity })).toMatchObject({ index: 3 });
  } finally {
    await cluster.end();
  }
});
