/** Programs with a consumer at three real nodes whose disks fill up. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LogClient } from '../../../src/client';
import { CONCURRENCY } from '../../../src/client/consumers/consumerLimits';
import { MiB } from '../../../src/limits/bytes';
import { CALM, Cluster } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { mountSmall, unless, unmount, whyNoMount } from '../../support/processes/disturbances';
import { writeUntilFull } from '../../support/writeUntilFull';
import { Mailers, NEVER_MS } from '../../support/consumers/Mailers';

const DISK_MIB = 100;

/** The file of another program on each disk. Its removal makes room without a trim, which would take events. */
const OTHER_FILE_MIB = 55;

const mounting = unless(whyNoMount());

let cluster: Cluster;
let http: HttpCluster;

const disks = () => [0, 1, 2].map((node) => cluster.directoryOf(node));

beforeEach(async () => {
  cluster = await Cluster.createWithOwnKeys({}, CALM);
  for (const disk of disks()) expect(mountSmall(disk, DISK_MIB)).toBe(true);
  http = await HttpCluster.of(cluster);
  for (const disk of disks()) writeFileSync(join(disk, 'other'), Buffer.alloc(OTHER_FILE_MIB * MiB));
});

afterEach(async () => {
  await Promise.all(cluster.running.map((node) => node.kill()));
  disks().forEach(unmount);
  await cluster.end();
});

async function fill(log: LogClient): Promise<void> {
  await writeUntilFull(() => log.append('filler', 'f'.repeat(200_000)));
}

function makeRoom(): void {
  for (const disk of disks()) rmSync(join(disk, 'other'));
}

mounting(
  'on full disks, a working consumer and a new one say so and get no event; with room they repeat nothing',
  async () => {
    const both = [new Mailers(http, 'working'), new Mailers(http, 'new')] as const;
    const [working, late] = both;
    const options = { ttlMs: NEVER_MS };
    for (const mailers of both) await mailers.append(300);
    working.allow(50);
    await working.start({ options });
    await working.sent(20);
    await fill(working.log);
    working.allow(100);
    await working.printed(/cannot save its progress/);
    working.allow(Infinity);
    await late.start({ options });
    // An instance tries again after a second. The working one would have sent all its mails in that time.
    await late.printed(/(nothing was stored[^]*){2}/);
    // It only ends what it had: its running calls, and at most as many fetched ahead as it had finished.
    expect(working.mails.length).toBeLessThanOrEqual(100 + CONCURRENCY + 100);
    expect(late.mails).toEqual([]);
    makeRoom();
    for (const mailers of both) {
      await mailers.expectMailedOnce();
      await mailers.stop();
    }
  },
);

mounting(
  'a deploy on full disks ends the old instance, and with room the new one stores each write once',
  async () => {
    const mailers = new Mailers(http, 'deployed');
    await mailers.append(300);
    mailers.allow(100);
    await mailers.start({ usesTx: true });
    await mailers.sent(50);
    await fill(mailers.log);
    mailers.allow(Infinity);
    await mailers.printed(/nothing was stored/);
    await mailers.stop();
    await mailers.printed(/nothing was stored/, await mailers.start({ usesTx: true }));
    makeRoom();
    await mailers.expectStoredOnce();
    await mailers.stop();
  },
);
