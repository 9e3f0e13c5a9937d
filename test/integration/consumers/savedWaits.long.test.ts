/** Paused, failing and dead events at three real nodes. */
import { rmSync } from 'node:fs';
import {
  consume,
  GiveUp,
  listConsumers,
  pauseConsumer,
  resumeConsumer,
  retryConsumer,
  RetryLater,
} from '../../../src/client';
import { all } from '../../support/all';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { Mailers, NEVER_MS } from '../../support/consumers/Mailers';
import { until } from '../../support/until';

/** More than a progress could list. */
const JOBS = 12_000;
const OTHERS = 300;

test('waiting and dead events outlast kill -9 of all nodes, a trim and a wiped member, and store their writes once', async () => {
  const http = await HttpCluster.calm();
  const { cluster } = http;
  try {
    await using log = new Mailers(http, 'hooks').log;
    const shows = (fields: object) =>
      until(SERVES_WITHIN_MS, `the consumer has ${JSON.stringify(fields)}`, async () => {
        const [status = {}] = (await listConsumers(log)).consumers;
        return (
          Object.entries(fields).every(([name, value]) => Reflect.get(status, name) === value) || undefined
        );
      });
    const kinds = Object.entries({ dead: OTHERS, later: JOBS, failing: OTHERS });
    const events = kinds.flatMap(([value, length]) =>
      Array.from({ length }, (_, at) => ({ key: `hook/${value}/${at}`, value })),
    );
    await log.appendMany(Array.from({ length: 100 }, () => ({ key: 'old', value: '' })));
    await log.appendMany(events);
    const options = { keyPrefix: 'hook/', retryMs: NEVER_MS, onError: () => 0, onTrouble: () => 0 };
    const first = consume(log, 'hooks', options, ({ value }) => {
      if (value === 'dead') throw new GiveUp();
      throw value === 'later' ? new RetryLater(NEVER_MS) : new Error('down');
    });
    const waiting = { pausedKeys: JOBS, failingKeys: OTHERS, deadEvents: OTHERS };
    await shows(waiting);
    const { pausedAt } = await pauseConsumer(log, 'hooks');
    await first.stop();
    await expect(log.trim(101)).rejects.toThrow('still needs log 101');
    await log.trim(100);

    await Promise.all(cluster.running.map((node) => node.kill()));
    for (const node of [0, 1, 2]) http.start(node);
    await healthy(cluster);
    await cluster.node(2).kill();
    rmSync(cluster.directoryOf(2), { recursive: true });
    http.start(2);
    await healthy(cluster);
    await shows({ ...waiting, pausedAt });

    consume(log, 'hooks', options, ({ key }, { tx }) => tx.append('sent', key));
    await retryConsumer(log, 'hooks', { dead: true });
    await retryConsumer(log, 'hooks');
    await resumeConsumer(log, 'hooks');
    await until(
      SERVES_WITHIN_MS,
      'the first write',
      async () => (await log.entries({ from: 101, key: 'sent', limit: 1 })).logs[0],
    );
    await (await healthy(cluster)).kill();
    await shows({ pausedKeys: 0, failingKeys: 0, deadEvents: 0, waiting: 0 });
    const sent = (await all(log.scan({ from: 101, key: 'sent' }))).map((entry) => entry.log.value.value);
    expect(sent.toSorted()).toEqual(events.map(({ key }) => key).toSorted());
  } finally {
    await cluster.end();
  }
});
