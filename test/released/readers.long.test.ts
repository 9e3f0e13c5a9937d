import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type LogClient, type LogEntry } from '../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { until } from '../support/until';
import { StartedProgram } from '../support/processes/StartedProgram';
import { RELEASED, TODAY } from './Release';

/** Where today's readers begin and end, with the nodes of both releases. */

describe.each([RELEASED, TODAY])('nodes of $version', (nodes) => {
  let cluster: Cluster;
  let log: LogClient;
  let url: string;
  let token: string;
  beforeAll(async () => {
    cluster = await Cluster.create();
    cluster.startAll(nodes.node);
    await cluster.leader();
    url = `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET}`;
    token = readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
    log = connect({ endpoints: url, token });
  });
  afterAll(() => cluster.end());

  function start(...words: string[]): StartedProgram {
    return new StartedProgram([process.execPath, ...TODAY.mokkaCluster, ...words, '--json'], {
      env: { ...process.env, DATA_DIR: cluster.dataDirectory, MOKKA_TOKEN: token },
    });
  }

  /** Appends a log that is later than all before it. */
  async function appendLater(): Promise<LogEntry> {
    const now = Date.now();
    await until(SERVES_WITHIN_MS, 'the clock moves', () => Date.now() > now || undefined);
    return log.append('timed', '');
  }

  test('a scan of several pages does not read what its loop appends', async () => {
    await log.appendMany(Array(4).fill({ key: 'large', value: 'x'.repeat(400_000) }));
    const indexes: number[] = [];
    for await (const { index } of log.scan()) {
      indexes.push(index);
      await log.append('copy', '');
    }
    expect(indexes).toEqual([1, 2, 3, 4]);
  });

  test('follow from the end begins with the next append, and close ends it and stores the last one', async () => {
    const client = connect({ endpoints: url, token });
    const stream = client.follow({ from: 'end' });
    const first = await client.append('first', '');
    expect((await stream.next()).value).toEqual(first);
    const [next, last] = [stream.next(), client.append('last', '')];
    await client.close();
    expect(await log.latest('last')).toEqual(await last);
    expect((await next).done).toBe(true);
  });

  test('the client, export and tail find a time in a trimmed log, and report one that is trimmed', async () => {
    const [before, first, second] = [await appendLater(), await appendLater(), await appendLater()];
    const { floor } = await log.trim(before.index - 1);
    const from = new Date(first.createdAt);
    expect((await log.entries({ from, to: first.index })).logs).toEqual([first]);
    await expect(log.scan({ from: new Date(0) }).next()).rejects.toMatchObject({ code: 'TRIMMED', floor });
    const time = from.toISOString();
    const exported = await start('export', '--url', url, '--from', time, '--to', time).ended;
    expect(JSON.parse(exported.stdout)).toEqual(first);
    const tail = start('--url', url, 'tail', '--follow', '--from', time);
    await until(
      SERVES_WITHIN_MS,
      'two logs',
      () => tail.lines[1],
      () => tail.printed,
    ).finally(() => tail.child.kill());
    await tail.ended;
    expect(tail.lines.map((line) => JSON.parse(line) as unknown)).toEqual([first, second]);
    expect((await start('--url', url, 'tail', '--follow', '--from', '7d').ended).status).toBe(15);
  });

  test('with trimmedAsMissing, reads without from begin after the floor, and a trimmed key is missing', async () => {
    const client = connect({ endpoints: url, token, trimmedAsMissing: true });
    const { floor } = await client.trim((await client.append('old', '')).index);
    const first = await client.append('order/1', 'tea');
    for (const keys of [{}, { key: 'order/1' }, { keyPrefix: 'order/' }]) {
      expect((await client.entries(keys)).logs).toEqual([first]);
      expect((await client.scan(keys).next()).value).toEqual(first);
      expect((await client.follow(keys).next()).value).toEqual(first);
    }
    expect(await client.latest('old')).toBeNull();
    expect(await client.history('old')).toEqual({ logs: [], next: null, floor });
    expect((await client.history('order/1', { before: first.index + 1 })).logs).toEqual([first]);
    await expect(client.entries({ from: 1 })).rejects.toMatchObject({ code: 'TRIMMED', floor });
    await client.close();
  });
});
