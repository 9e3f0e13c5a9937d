/** Trims past a consumer, at real nodes that have not seen it begin. */
import { join } from 'node:path';
import { CALM, Cluster } from '../../support/cluster/Cluster';
import { KEYS, Mailers } from '../../support/consumers/Mailers';
import { TrimmedCluster } from '../../support/consumers/TrimmedCluster';
import { temporaryFolder } from '../../support/temporaryFolder';

const REFUSED = { code: 'CHANGE_REFUSED', message: expect.stringContaining('mailer') as string };

let nodes: TrimmedCluster;

beforeEach(async () => {
  nodes = await TrimmedCluster.of(await Cluster.createWithOwnKeys({}, CALM));
});
afterEach(() => nodes.end());

test('a follower that was frozen while a consumer began refuses a trim past it, unless that has force', async () => {
  const follower = await nodes.cluster.follower();
  const mailers = new Mailers(nodes.http, 'mailer');
  follower.signalGroup('SIGSTOP');
  // The follower must get this file before it sees the cluster's first pair.
  const leader = await nodes.cluster.leader(nodes.cluster.running.filter((node) => node !== follower));
  await nodes.closeFile(leader);
  const last = await mailers.leaveWaiting(KEYS);
  const trimmed = nodes.at(follower).trim(last);
  follower.signalGroup('SIGCONT');
  await expect(trimmed).rejects.toMatchObject(REFUSED);
  await nodes.shows('mailer', { isPassedByTrim: false, waiting: KEYS });
  expect(await nodes.at(follower).trim(last, { force: true })).toMatchObject({
    floor: last,
    passed: { names: ['mailer'] },
  });
  await nodes.shows('mailer', { isPassedByTrim: true });
});

test('after a restore, each node protects the events that were waiting at the backup', async () => {
  const { cluster, http } = nodes;
  const backup = join(temporaryFolder(), 'backup');
  const before = new Mailers(http, 'mailer');
  const last = await before.leaveWaiting(KEYS);
  await cluster.converged();
  await http.backUp(backup);
  await before.start();
  await before.expectMailedOnce();
  await before.stop();
  await http.restore(backup);
  for (const node of cluster.running) await expect(nodes.at(node).trim(last)).rejects.toMatchObject(REFUSED);
  const after = new Mailers(http, 'mailer');
  await after.start();
  await after.expectMailedOnce(before.values.slice(KEYS));
  await after.stop();
  expect(await after.log.trim(last)).toEqual({ floor: last });
});
