/** `settings.retain` at three real nodes that have consumers. */
import { rmSync } from 'node:fs';
import type { Retain } from '../../../src/api';
import { removeConsumer, skipTrimmedEvents } from '../../../src/client';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { IDLE_LOGS_MAX } from '../../../src/limits/work';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { healthy } from '../../support/cluster/onCluster';
import { KEYS, Mailers } from '../../support/consumers/Mailers';
import { TrimmedCluster } from '../../support/consumers/TrimmedCluster';
import { until } from '../../support/until';

const ONE_SECOND = { days: 1 / 86_400 };

let nodes: TrimmedCluster;

async function startNodes(retain: Retain): Promise<TrimmedCluster> {
  const cluster = await Cluster.createWithOwnKeys({}, { ...CALM, retain });
  return (nodes = await TrimmedCluster.of(cluster));
}

afterEach(() => nodes.end());

test.each([
  ['days', ONE_SECOND],
  ['logs', { logs: 1 }],
])(
  'a consumer that is stopped beyond retain.%s gets every event after kill -9, a lost disk and restarts',
  async (_, retain) => {
    const { cluster, http } = await startNodes(retain);
    const mailers = new Mailers(http, 'mailer');
    const expectHeld = async (): Promise<void> => {
      await cluster.leader();
      await mailers.append(KEYS);
      const waiting = mailers.values.length - KEYS;
      await nodes.shows('mailer', { holdsRetention: true, isPassedByTrim: false, instance: null, waiting });
    };
    await nodes.trimmed(await nodes.closeFile());
    await mailers.leaveWaiting(KEYS);
    await nodes.closeFile();
    await expectHeld();
    for (const losesDisk of [false, true, false]) {
      const leader = await healthy(cluster);
      await leader.kill();
      await expectHeld();
      if (losesDisk) rmSync(cluster.directoryOf(leader.options.index), { recursive: true });
      nodes.restart(leader);
      await until(
        SERVES_WITHIN_MS,
        'all vote',
        async () => (await cluster.infos()).every(({ membership }) => membership === 'voter') || undefined,
      );
    }
    await healthy(cluster);
    const afterEvents = await nodes.closeFile();
    const all = cluster.running;
    await Promise.all(all.map((node) => node.kill()));
    for (const node of all) nodes.restart(node);
    await expectHeld();
    await mailers.start();
    await mailers.expectMailedOnce();
    await nodes.trimmed(afterEvents);
    await nodes.shows('mailer', { holdsRetention: false, isPassedByTrim: false, waiting: 0 });
  },
);

test('retention goes on when a forgotten consumer is removed', async () => {
  const mailers = new Mailers((await startNodes({ logs: 1 })).http, 'forgotten');
  const last = await mailers.leaveWaiting(1);
  await nodes.closeFile();
  await nodes.shows('forgotten', { holdsRetention: true });
  await removeConsumer(mailers.log, 'forgotten');
  await nodes.trimmed(last);
});

test.each([
  ['all keys', []],
  ['a prefix', ['--prefix', 'billing/']],
])('a running idle consumer with a token for %s holds nothing back', async (_, prefix) => {
  const { http } = await startNodes(ONE_SECOND);
  const mailers = new Mailers(http, 'billing/idle');
  await mailers.append(1);
  await mailers.start({ token: await http.createToken('--scope', 'read,append', ...prefix) });
  await mailers.expectMailedOnce();
  await nodes.shows('billing/idle', { waiting: 0 });
  const afterEvent = await nodes.closeFile();
  // Outside these tests, retention keeps more logs than a consumer passes without a save.
  expect(IDLE_LOGS_MAX).toBeLessThan(REMEMBERED_PUSHES_MAX);
  if (prefix.length > 0)
    await mailers.log.appendMany(Array.from({ length: IDLE_LOGS_MAX }, () => ({ key: 'other', value: '' })));
  await nodes.trimmed(afterEvent);
  await mailers.append(1);
  await mailers.expectMailedOnce();
  await nodes.shows('billing/idle', { holdsRetention: false, isPassedByTrim: false });
});

test('retain.bytes passes a stopped consumer, which the leader logs, and nodes show until skipTrimmedEvents', async () => {
  const { cluster, http } = await startNodes({ bytes: 4 * SEGMENT_BYTES, logs: 1 });
  const mailers = new Mailers(http, 'mailer');
  const lost = await mailers.leaveWaiting(KEYS);
  for (let file = 0; file < 5; file++) await nodes.closeFile();
  await nodes.trimmed(lost);
  const leader = await cluster.leader();
  expect((await nodes.loggedPass('mailer')).map(({ pid }) => pid)).toEqual([leader.pid]);
  // The consumer still needs the logs that are left, so retain.logs keeps them.
  await mailers.append(KEYS);
  await nodes.closeFile();
  await leader.kill();
  nodes.restart(leader);
  await healthy(cluster);
  await nodes.shows('mailer', { isPassedByTrim: true });
  expect((await (await mailers.start()).ended).stderr).toContain('done: TRIMMED');
  await nodes.shows('mailer', { isPassedByTrim: true });
  expect((await skipTrimmedEvents(mailers.log, 'mailer'))?.to).toBeGreaterThanOrEqual(lost);
  await nodes.shows('mailer', { isPassedByTrim: false, waiting: KEYS });
  await mailers.start();
  await mailers.expectMailedOnce(mailers.values.toSpliced(KEYS, KEYS));
});
