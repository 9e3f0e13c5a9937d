/** Programs whose events wait, for `minAgeMs` or after a `RetryLater`, at three real nodes. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { removeConsumer } from '../../../src/client';
import { recordKeysOf } from '../../../src/shared/consumers/records';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { BusyTarget } from '../../support/consumers/BusyTarget';
import { KEYS, Mailers, NEVER_MS } from '../../support/consumers/Mailers';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';
import { TrimmedCluster } from '../../support/consumers/TrimmedCluster';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

/** Longer than a timer can wait. */
const MONTHS_MS = 90 * 86_400_000;

describe('with retention by logs', () => {
  let nodes: TrimmedCluster;

  beforeAll(async () => {
    nodes = await TrimmedCluster.of(await Cluster.createWithOwnKeys({}, { ...CALM, retain: { logs: 1 } }));
  });
  afterAll(() => nodes.end());

  /**
   * Waits until each running node shows these in its list and its metrics: no event waits, and no alert
   * fires.
   */
  async function expectNothingLate(name: string): Promise<void> {
    await nodes.shows(name, { waiting: 0, oldest: null, holdsRetention: false, isPassedByTrim: false });
    const gauges = ['waiting_events', 'oldest_age_seconds', 'holds_retention'];
    const lines = gauges.map((gauge) => new RegExp(`^mokka_consumer_${gauge}\\{.*"${name}".*\\} 0$`, 'm'));
    for (const { options } of nodes.cluster.running)
      await until(SERVES_WITHIN_MS, `the metrics of node ${options.index} show nothing late`, async () => {
        const metrics = await (await nodes.http.fetch(options.index, '/metrics')).text();
        return lines.every((line) => line.test(metrics)) || undefined;
      });
  }

  test('events that are not due are kept and are not late, also after kill -9 of the leader and the instance', async () => {
    const { cluster, http } = nodes;
    const mailers = new Mailers(http, 'reminder');
    const { log } = mailers;
    await log.appendMany(stoppedConsumer('before', 1));
    const old = await nodes.closeFile();
    const first = await mailers.append(1);
    const last = await mailers.append(KEYS);
    const { child } = await mailers.start({ usesTx: true, options: { minAgeMs: MONTHS_MS, ttlMs: 2000 } });
    const { progress } = recordKeysOf('reminder');
    await until(SERVES_WITHIN_MS, 'the first save', async () => (await log.kv().get(progress)) ?? undefined);
    await nodes.shows('reminder', { needed: first });

    // A consumer behind the events shows that retention wants to remove them.
    await log.appendMany(stoppedConsumer('after', last + 1));
    await nodes.closeFile();
    await nodes.shows('after', { holdsRetention: true });
    await expectNothingLate('reminder');
    // Now only the reminder keeps the next trim from passing them.
    for (const name of ['after', 'before']) await removeConsumer(log, name);
    await nodes.trimmed(old);

    const leader = await healthy(cluster);
    await leader.kill();
    child.kill('SIGKILL');
    await cluster.leader();
    await nodes.shows('reminder', { instance: null, needed: first });
    await expectNothingLate('reminder');
    expect(await mailers.status()).toMatchObject({ problems: [] });
    expect(mailers.mails).toEqual([]);

    await mailers.start({ usesTx: true, options: { minAgeMs: 1 } });
    await mailers.expectStoredOnce();
    await nodes.trimmed(last);
  });
});

describe('without retention', () => {
  let http: HttpCluster;

  beforeAll(async () => {
    http = await HttpCluster.calm();
  });
  afterAll(() => http.cluster.end());

  test.each([
    { call: 'consume', behaviour: {} },
    { call: 'consumeBatches', behaviour: { batchesOf: KEYS } },
  ])(
    '$call obeys the RetryLater of a second copy of the package at a 429, with no attempt and no onError',
    async ({ call, behaviour }) => {
      const copy = temporaryFolder();
      for (const folder of ['client', 'shared'])
        cpSync(join(REPOSITORY, 'dist', folder), join(copy, folder), { recursive: true });
      const module = join(copy, 'client');
      const mailers = new Mailers(http, call);
      const target = await BusyTarget.start(0);
      await mailers.append(3 * KEYS);
      const { ended } = await mailers.start({
        ...behaviour,
        target: { url: target.url, module },
        hasOnError: true,
        // A failure would pause its key beyond the test's end.
        options: { ttlMs: NEVER_MS, timeoutMs: NEVER_MS, retryMs: NEVER_MS },
      });
      await mailers.expectMailedOnce();
      await mailers.stop();
      target.expectObeyed();
      expect(mailers.mails.filter(({ attempt }) => attempt !== 1)).toEqual([]);
      expect((await ended).stderr).toBe('');
    },
  );

  test('through kill -9 of the leader and of the instance, no reminder is early, and each write is stored once', async () => {
    const mailers = new Mailers(http, 'reminder');
    const minAgeMs = 5000;
    const behaviour = { usesTx: true, options: { minAgeMs, ttlMs: 2000 } };
    const leader = await http.cluster.leader();
    const { ended } = await mailers.start({ ...behaviour, gets: { signal: 'SIGKILL', atCall: 3 * KEYS } });
    await mailers.append(5 * KEYS);
    await leader.kill();
    await mailers.append(KEYS).finally(() => http.start(leader.options.index));
    expect(await ended).toMatchObject({ signal: 'SIGKILL' });
    await mailers.append(KEYS);
    await mailers.start(behaviour);
    await mailers.expectStoredOnce();
    expect(mailers.mails.filter(({ ageMs }) => !(ageMs >= minAgeMs))).toEqual([]);
  });
});
