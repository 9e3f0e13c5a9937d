/** A program with a consumer runs on while members lose their disks, come and go. */
import { rmSync } from 'node:fs';
import { ChangingCluster } from '../../support/cluster/ChangingCluster';
import { healthy } from '../../support/cluster/onCluster';
import { Mailers } from '../../support/consumers/Mailers';

let changing: ChangingCluster;

beforeAll(async () => {
  changing = await ChangingCluster.started();
});
afterAll(() => changing.cluster.end());

/** Events come and are handled during the change. After it, a new instance goes on from the records. */
async function expectStoredOnceThrough(name: string, change: () => Promise<void>): Promise<void> {
  const mailers = new Mailers(changing.http, name);
  const start = () => mailers.start({ usesTx: true, waitsMs: 100 });
  const work = () => mailers.append(100).then(() => mailers.expectStoredOnce());
  let isChanging = true;
  const keepWorking = async (): Promise<void> => {
    while (isChanging) await work();
  };
  await start();
  await work();
  await Promise.all([keepWorking(), change().finally(() => (isChanging = false))]);
  await work();
  await mailers.stop();
  await start();
  await work();
}

test('writes of tx are stored once while the leader loses its disk, and rejoins', () =>
  expectStoredOnceThrough('wiped', async () => {
    const { cluster } = changing;
    const leader = await cluster.leader();
    await leader.kill();
    rmSync(cluster.directoryOf(leader.options.index), { recursive: true });
    changing.restart(leader.options.index);
    await healthy(cluster);
  }));

test('writes of tx are stored once while a new member at another address replaces the leader', () =>
  expectStoredOnceThrough('replaced', async () => {
    await changing.replace((await changing.cluster.leader()).options.index, 'other address');
    await changing.settled();
  }));
