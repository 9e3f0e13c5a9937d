import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { unpackRelease } from './Release';

test('under a leader of 0.5.0, a put with If-Match: * is stored only if the pair exists, and only once', async () => {
  const http = await HttpCluster.calm({}, unpackRelease('0.5.0').node);
  const { cluster } = http;
  try {
    const old = (await cluster.leader()).options.index;
    const upgraded = (old + 1) % 3;
    await cluster.node(upgraded).kill();
    http.start(upgraded);
    await healthy(cluster);
    const send = async (method: string, headers = {}) => {
      const init = { method, headers: { 'content-type': 'application/json', ...headers } };
      const answer = await http.fetch(upgraded, '/v1/kv/a', {
        ...init,
        body: method === 'PUT' ? '{"value":""}' : null,
      });
      return [answer.status, ((await answer.json()) as { index?: number }).index];
    };
    const named = { 'if-match': '*', 'idempotency-key': 'once' };
    expect(await send('PUT')).toEqual([201, 1]);
    expect(await send('PUT', named)).toEqual([201, 2]);
    expect(await send('DELETE')).toEqual([201, 3]);
    expect(await send('PUT', named)).toEqual([201, 2]);
    expect(await send('PUT', { 'if-match': '*' })).toEqual([412, undefined]);
  } finally {
    await cluster.end();
  }
});
