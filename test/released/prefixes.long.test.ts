import type * as Client from '../../src/client';
import { all } from '../support/all';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { problemOf } from '../support/cluster/onCluster';
import { MOKKA_CLUSTER } from '../support/processes/programs';
import { runToEnd } from '../support/processes/StartedProgram';
import { servedNode } from '../support/embedded/servedNode';
import { refusalOf } from '../support/refusalOf';
import { unpackRelease } from './Release';

/** Checks the warnings of the manual: a token with a prefix meets a node and a client of release 0.5.0. */

test('a node of 0.5.0 refuses the whole file: it never takes the token for all keys, and starts again without it', async () => {
  const { node: old } = unpackRelease('0.5.0');
  const http = await HttpCluster.calm({}, old);
  const { cluster } = http;
  const token = async (line: string): Promise<string> => {
    const command = [process.execPath, ...MOKKA_CLUSTER, 'token', ...line.split(' ')];
    return (await runToEnd(command, { env: cluster.environmentOf(0) })).stdout.trim();
  };
  try {
    const authorization = `Bearer ${await token('create --scope read --prefix a/ --name a')}`;
    await problemOf(cluster, 0, /still accepts the tokens that it read last/);
    expect((await http.fetch(0, '/v1/log', { headers: { authorization } })).status).toBe(401);
    await cluster.node(0).kill();
    expect(await http.start(0, old).exited).toMatchObject({ code: 2 });
    await token('remove a');
    expect(await http.start(0, old).info()).toMatchObject({ node: 0 });
  } finally {
    await cluster.end();
  }
});

test('a client of 0.5.0 writes and watches within the prefix, and gets FORBIDDEN where it meets another log by index', async () => {
  const release = unpackRelease('0.5.0');
  const { connect } = jest.requireActual<typeof Client>(release.client);
  const node = await servedNode({ confined: { scopes: ['read', 'append'], prefixes: ['a/'] } });
  const log = connect({ endpoints: node.url, token: 'confined' });
  try {
    await log.kv('a/').put('key', 'value');
    await node.log.append('other', '');
    expect(await all(log.kv('a/').watch(), 2)).toMatchObject([{ value: 'value' }, { type: 'ready' }]);
    for (const call of [
      () => log.append('other', ''),
      () => log.entries({ from: new Date('2100-01-01'), key: 'a/key' }),
    ])
      expect(await refusalOf(call())).toMatchObject({
        code: 'FORBIDDEN',
        message: expect.stringContaining('"a/"') as string,
      });
  } finally {
    await log.close();
    await node.stop();
  }
});
