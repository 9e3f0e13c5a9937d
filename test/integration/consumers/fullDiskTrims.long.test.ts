/** A consumer cannot save on full disks, so trims may pass it then. */
import { statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listConsumers, removeConsumer } from '../../../src/client';
import { MiB } from '../../../src/limits/bytes';
import { CALM, Cluster, type FileSettings } from '../../support/cluster/Cluster';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { problemOf } from '../../support/cluster/onCluster';
import { KEYS, Mailers } from '../../support/consumers/Mailers';
import { TrimmedCluster } from '../../support/consumers/TrimmedCluster';
import { mountSmall, unless, unmount, whyNoMount } from '../../support/processes/disturbances';
import { writeUntilFull } from '../../support/writeUntilFull';

const DISK_MIB = 100;

/** A node that has just started has reserved no space, so another file must leave it some. */
const LEFT_BYTES = 5 * MiB;

const mounting = unless(whyNoMount());

let cluster: Cluster;
let nodes: TrimmedCluster;

const disks = () => [0, 1, 2].map((node) => cluster.directoryOf(node));

async function startNodes(settings: FileSettings = {}): Promise<Mailers> {
  cluster = await Cluster.createWithOwnKeys({}, { ...CALM, ...settings });
  for (const disk of disks()) expect(mountSmall(disk, DISK_MIB)).toBe(true);
  nodes = await TrimmedCluster.of(cluster);
  return new Mailers(nodes.http, 'mailer');
}

afterEach(async () => {
  await Promise.all(cluster.running.map((node) => node.kill()));
  disks().forEach(unmount);
  await nodes.end();
});

async function fillAll({ log }: Mailers): Promise<void> {
  await writeUntilFull(() => log.append('other', 'v'.repeat(200_000)));
}

/** Fills one follower's disk with another file. The log then grows without that follower. */
async function fillFollower(): Promise<NodeProcess> {
  const follower = await cluster.follower();
  await nodes.closeFile();
  await cluster.converged();
  const disk = cluster.directoryOf(follower.options.index);
  // The node must not measure a half-filled disk. It would trust that result for a second, and fail to write.
  follower.signalGroup('SIGSTOP');
  const { bavail, bsize } = statfsSync(disk);
  writeFileSync(join(disk, 'other'), Buffer.alloc(bavail * bsize - LEFT_BYTES));
  follower.signalGroup('SIGCONT');
  await problemOf(cluster, follower.options.index, /full|room|space/);
  await nodes.closeFile();
  return follower;
}

mounting('on full disks, retain.logs passes a stopped consumer, and the leader logs that', async () => {
  const mailers = await startNodes({ retain: { logs: 1 } });
  const last = await mailers.leaveWaiting(KEYS);
  await nodes.closeFile();
  await nodes.shows('mailer', { holdsRetention: true });
  const leader = await cluster.leader();
  // Retention may make room before any append is refused.
  for (let mebibytes = 0; mebibytes < DISK_MIB; mebibytes++)
    await (await nodes.http.push(leader.options.index, 'other', 'v'.repeat(MiB))).text();
  await nodes.trimmed(last);
  await nodes.loggedPass('mailer');
  await nodes.shows('mailer', { isPassedByTrim: true });
});

mounting('on full disks, a follower removes a consumer, and trims past another without force', async () => {
  const mailers = await startNodes();
  await new Mailers(nodes.http, 'forgotten').leaveWaiting(1);
  const last = await mailers.leaveWaiting(KEYS);
  const log = nodes.at(await cluster.follower());
  await expect(log.trim(last)).rejects.toMatchObject({ code: 'CHANGE_REFUSED' });
  await fillAll(mailers);
  expect(await removeConsumer(log, 'forgotten')).toBe(true);
  expect(await log.trim(last)).toMatchObject({ floor: last, passed: { names: ['mailer'] } });
  await nodes.loggedPass('mailer');
  expect((await listConsumers(log)).consumers).toMatchObject([{ name: 'mailer', isPassedByTrim: true }]);
});

mounting.each(['no pairs', 'a pair'])(
  'without consumers and with %s, the only full follower takes a trim',
  async (pairs) => {
    const { log } = await startNodes();
    if (pairs === 'a pair') await log.kv().put('colour', 'red');
    const follower = await fillFollower();
    const { index } = await log.append('other', '');
    expect(await nodes.at(follower).trim(index)).toEqual({ floor: index });
  },
);

mounting('the only full follower does not trim past a consumer, which can still save', async () => {
  const mailers = await startNodes();
  const last = await mailers.leaveWaiting(KEYS);
  const follower = await fillFollower();
  const answer = await nodes.http.fetch(follower.options.index, '/v1/trim', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ index: last }),
  });
  expect(await answer.text()).toMatch(/disk is full.*nothing was trimmed.*another node/);
  await problemOf(cluster, follower.options.index, /Consumers may still need logs/);
  await problemOf(cluster, (await cluster.leader()).options.index, /highest safe index/);
  expect((await cluster.infos()).map(({ floor }) => floor)).toEqual([0, 0, 0]);
});
