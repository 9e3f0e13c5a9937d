import { setTimeout as delay } from 'node:timers/promises';
import { connectShipped, shippedClient } from '../clients/mokka';
import { memoryOf } from '../cluster/resources';
import { servedCluster } from '../cluster/servedCluster';
import { median, rounded } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';
import { counterTo, KEY_PREFIX, keyOf } from './Job';

const DAY_MS = 86_400_000;

/** The events of one `appendMany`. */
const PART_EVENTS = 10_000;

/** The time for the last save, ms. */
const SAVE_MS = 2000;

/** Each event is a job for tomorrow, with a key of its own. The consumer runs in this process. */
export async function measureWaiting(run: Run): Promise<void> {
  const keys = run.options.consumersEvents;
  const { consume, retryConsumer, RetryLater } = shippedClient();
  const { cluster } = await servedCluster(run);
  const ports = Array.from({ length: run.options.size }, (_, index) => cluster.httpPortOf(index));
  const log = connectShipped(ports, cluster.token);
  const leaderMb = async (): Promise<number | null> => memoryOf((await cluster.leader()).process.pid).rss_mb;
  const timed = async (work: () => Promise<unknown>): Promise<number> => rounded(await msOf(work), 0);
  for (let first = 0; first < keys; first += PART_EVENTS) {
    const length = Math.min(PART_EVENTS, keys - first);
    await log.appendMany(
      Array.from({ length }, (_, at) => ({ key: keyOf(first + at, keys), value: 'later' })),
    );
  }
  const before_mb = await leaderMb();
  let jobs = counterTo(keys);
  let urgent = counterTo(1);
  let isDue = false;
  const consumer = consume(log, 'waiting', { keyPrefix: KEY_PREFIX }, ({ value }) => {
    (value === 'now' ? urgent : jobs).count();
    if (value !== 'now' && !isDue) throw new RetryLater(DAY_MS);
  });
  const urgentMs = (): Promise<number> =>
    msOf(() => Promise.all([(urgent = counterTo(1)).reached, log.append(`${KEY_PREFIX}now`, 'now')]));

  const pause_all_ms = await timed(() => jobs.reached);
  await delay(SAVE_MS);
  const waiting_mb = await leaderMb();
  const others: number[] = [];
  while (others.length < 100) others.push(await urgentMs());
  await (await cluster.leader()).kill();
  const new_leader_ms = await timed(urgentMs);
  jobs = counterTo(keys);
  isDue = true;
  const run_all_ms = await timed(() => Promise.all([retryConsumer(log, 'waiting'), jobs.reached]));
  const other_key_ms = rounded(median(others) ?? NaN, 1);
  run.report({
    measure: 'consumers',
    row: 'waiting',
    keys,
    pause_all_ms,
    other_key_ms,
    new_leader_ms,
    run_all_ms,
    before_mb,
    waiting_mb,
  });
  await consumer.stop();
  await log.close();
  await cluster.end();
}
