import { connect } from '../../src/client';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { until } from '../support/until';
import { unpackRelease } from './Release';

const RELEASED = unpackRelease('0.4.0');

test('the first put is refused while a member runs 0.4.0, and afterwards ends the way back', async () => {
  const http = await HttpCluster.calm({}, RELEASED.node);
  const { cluster } = http;
  try {
    const old = (await cluster.leader()).options.index;
    const [one, other] = [(old + 1) % 3, (old + 2) % 3];
    for (const index of [one, other]) {
      await cluster.node(index).kill();
      http.start(index);
      await healthy(cluster);
    }
    const endpoints = [`http://127.0.0.1:${http.portOf(one)}`];
    const pairs = connect({ endpoints, token: http.token, deadline: SERVES_WITHIN_MS }).kv();
    expect(await pairs.get('flag')).toBeNull();
    await expect(pairs.put('flag', 'on')).rejects.toMatchObject({
      code: 'CHANGE_REFUSED',
      message: expect.stringContaining(`node ${old} cannot keep pairs`) as string,
    });
    expect((await cluster.infos()).map(({ level, index }) => [level, index])).toEqual(Array(3).fill([0, 0]));

    await cluster.node(old).kill();
    await cluster.leader();
    await expect(pairs.put('flag', 'on', { ifIndex: 7 })).rejects.toMatchObject({ code: 'CONDITION_FAILED' });
    expect((await cluster.infos()).map(({ level }) => level)).toEqual([0, 0]);
    await pairs.put('flag', 'on');
    const refused = http.start(old, RELEASED.node);
    await until(
      SERVES_WITHIN_MS,
      'the old release is refused',
      () => refused.lastWords.includes('protocol version') || undefined,
    );
    await refused.kill();
    http.start(old);
    await cluster.converged();
    expect(await cluster.node(old).info()).toMatchObject({ level: 2, pairs: 1, pairBytes: 6 });

    await cluster.node(one).kill();
    const back = http.start(one, RELEASED.node);
    await back.exited;
    expect(back.lastWords).toContain('run version 0.5.0');
  } finally {
    await cluster.end();
  }
});
