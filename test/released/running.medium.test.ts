import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../src/config/httpConfig';
import { CALM, Cluster } from '../support/cluster/Cluster';
import { answeredLogs, KEYS, readJson, unpack } from './samples';

/** Three real nodes on data of release 0.2.0 that kill -9 left. */

const MEMBERS = [0, 1, 2];

test('killed nodes of 0.2.0 keep their log after an upgrade, and recognize a repeated push', async () => {
  const cluster = await Cluster.createWithOwnKeys({}, CALM, KEYS);
  try {
    unpack('killed.tar.gz', cluster.dataDirectory);
    const tokens = JSON.stringify(readJson('cluster/tokens.json'));
    writeFileSync(join(cluster.configDirectory, TOKENS_FILE_NAME), tokens, { mode: 0o600 });
    const portOf = (index: number): number => cluster.startPort + HTTP_PORT_OFFSET + index;
    for (const index of MEMBERS) cluster.start(index, { HTTP_PORT: String(portOf(index)) });
    await cluster.leader();
    expect(await cluster.converged()).toMatchObject({ index: 532 });
    for (const log of answeredLogs().slice(-3)) expect(await cluster.node(1).getLog(log.index)).toEqual(log);

    const { append } = readJson('tokens-in-clear.json') as { append: string };
    const again = await fetch(`http://127.0.0.1:${portOf(2)}/v1/log`, {
      method: 'POST',
      headers: {
        authorization: `Bearer ${append}`,
        'content-type': 'application/json',
        'idempotency-key': 'order-17',
        'mokka-since': '90673659fd45d7920fc26b8fe41dc58f-308',
      },
      body: '{"key":"http","value":"once"}',
    });
    expect([again.status, again.headers.get('location')]).toEqual([201, '/v1/log/305']);
    expect(await cluster.node(0).addLog('after', 'the upgrade')).toMatchObject({ index: 533 });
  } finally {
    await cluster.end();
  }
});
