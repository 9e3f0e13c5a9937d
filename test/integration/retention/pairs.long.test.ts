import { rmSync } from 'node:fs';
import { connect, type LogClient } from '../../../src/client';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { outcomeOf } from '../../support/embedded/startedNodes';
import { until } from '../../support/until';

/** Pairs on three real nodes, while the log is trimmed, nodes are killed, and stores are full. */

const MEMBERS = [0, 1, 2];

function clientOf(http: HttpCluster, members = MEMBERS) {
  const endpoints = members.map((index) => `http://127.0.0.1:${http.portOf(index)}`);
  return connect({ endpoints, token: http.token, deadline: SERVES_WITHIN_MS });
}

/** Each pair's index and the length of its value, by key. */
async function pairsOf(log: LogClient) {
  const pairs = new Map<string, [number, number]>();
  for await (const { key, index, value } of log.kv().list()) pairs.set(key, [index, value.length]);
  return pairs;
}

test('every node has all pairs after kill -9 of a leader that copies, of all nodes, and a lost disk', async () => {
  const http = await HttpCluster.of(await Cluster.createWithOwnKeys());
  const { cluster } = http;
  const log = clientOf(http);
  const expected = new Map<string, [number, number]>();
  const put = async (key: string, length: number) => {
    const { index } = await log.kv().put(key, 'v'.repeat(length), { ifIndex: expected.get(key)?.[0] ?? 0 });
    expected.set(key, [index, length]);
  };
  try {
    await Promise.all(Array.from({ length: 1000 }, (_, at) => put(`k${at}`, 4000)));
    let changed = 0;
    for (const killed of ['leader', 'all']) {
      const leader = await healthy(cluster);
      const { index } = await log.append('event', killed);
      const trim = log.trim(index);
      // Each of these goes with one of the 250 copies.
      for (let step = 0; step < 10; step++) {
        await put(`k${changed++}`, step);
        await log.kv().delete(`k${changed}`);
        expected.delete(`k${changed++}`);
      }
      const nodes = killed === 'all' ? cluster.running : [leader];
      const inFlight = put(`k${changed++}`, 1);
      await Promise.all(nodes.map((node) => node.kill()));
      for (const node of nodes) http.start(node.options.index);
      expect(await Promise.all([trim, inFlight])).toEqual([{ floor: index }, undefined]);
    }
    await healthy(cluster);
    await cluster.node(2).kill();
    rmSync(cluster.directoryOf(2), { recursive: true });
    await http.start(2).info();
    for (const index of [2, 1, 0]) expect(await pairsOf(clientOf(http, [index]))).toEqual(expected);
    expect(await cluster.node(2).info()).toMatchObject({ level: 2, pairs: expected.size });
  } finally {
    await cluster.end();
  }
});

test('the smallest store, full of pairs, takes deletes, copies the rest in a trim, and takes puts again', async () => {
  const http = await HttpCluster.calm({ storeBytesMax: 4 * SEGMENT_BYTES });
  const log = clientOf(http);
  const [pairs, value] = [log.kv(), 'v'.repeat(1_000_000)];
  try {
    let count = 0;
    while ((await outcomeOf(pairs.put(`k${count}`, value))) === 'ok') count++;
    // Of 64 MiB, the journal takes up to 12, and 16 are left for copies.
    expect(count).toBeGreaterThan(35);
    expect(count).toBeLessThan(50);
    const expected = await pairsOf(log);
    let last = 0;
    for (let at = 0; at < count; at += 2) {
      last = (await pairs.delete(`k${at}`)).index;
      expected.delete(`k${at}`);
    }
    await log.trim(last);
    expect(await pairsOf(log)).toEqual(expected);
    await until(SERVES_WITHIN_MS, 'there is room again', () =>
      pairs.put('new', value).catch(() => undefined),
    );
  } finally {
    await http.cluster.end();
  }
});
