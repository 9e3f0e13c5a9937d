/** A program with a consumer runs on while its nodes are killed or restored. */
import { join } from 'node:path';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { temporaryFolder } from '../../support/temporaryFolder';
import { Mailers, NEVER_MS } from '../../support/consumers/Mailers';

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm();
});
afterAll(() => http.cluster.end());

test('kill -9 of the leader during a backlog repeats no mail and no write while the lock lasts', async () => {
  const mailers = new Mailers(http, 'leader');
  const leader = await http.cluster.leader();
  await mailers.append(600);
  mailers.allow(500);
  await mailers.start({ usesTx: true, waitsMs: 10, options: { ttlMs: NEVER_MS } });
  await mailers.sent(100);
  await leader.kill();
  mailers.allow(Infinity);
  await mailers.expectStoredOnce().finally(() => http.start(leader.options.index));
  await mailers.stop();
  await mailers.expectMailedOnce();
});

test('instances outlast kill -9 of all nodes for longer than the TTL, and store each write once', async () => {
  const mailers = new Mailers(http, 'all');
  const start = () => mailers.start({ usesTx: true, waitsMs: 10, options: { ttlMs: 2000 } });
  await mailers.append(600);
  mailers.allow(500);
  await start();
  await mailers.sent(100);
  await Promise.all(http.cluster.running.map((node) => node.kill()));
  mailers.allow(Infinity);
  await start();
  await mailers.printed(/repeats the events that this instance was running/);
  for (const node of [0, 1, 2]) http.start(node);
  await mailers.expectStoredOnce();
  await mailers.stop();
});

test('after a restore, a running instance repeats the work since the backup, and handles new events at used indexes', async () => {
  const mailers = new Mailers(http, 'restored');
  const backup = join(temporaryFolder(), 'backup');
  await mailers.append(100);
  await mailers.start({ usesTx: true });
  await mailers.expectStoredOnce();
  mailers.allow(100);
  await mailers.append(100);
  await http.backUp(backup);
  mailers.allow(Infinity);
  await mailers.append(100);
  await mailers.expectStoredOnce();
  const before = mailers.mails.length;

  await http.restore(backup);
  mailers.values = mailers.values.slice(0, 200);
  await mailers.append(100);
  await mailers.expectStoredOnce();
  await mailers.stop();
  expect(new Set(mailers.mails.slice(before).map(({ value }) => value))).toEqual(
    new Set(mailers.values.slice(100)),
  );
  expect(new Set(mailers.mails.map(({ id }) => id)).size).toBe(400);
});

test('after a restore from a backup that is older than the consumer, a running instance begins again', async () => {
  const mailers = new Mailers(http, 'younger');
  const backup = join(temporaryFolder(), 'backup');
  await mailers.append(100);
  await http.backUp(backup);
  await mailers.start({ usesTx: true });
  await mailers.expectStoredOnce();
  await http.restore(backup);
  await mailers.expectStoredOnce();
  await mailers.stop();
});
