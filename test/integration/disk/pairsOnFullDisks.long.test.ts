import { appendFileSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type LogClient } from '../../../src/client';
import { TRANSACTION_LOGS_MAX } from '../../../src/shared/limits';
import { MiB } from '../../../src/limits/bytes';
import { DISK_POLL_MS } from '../../../src/storage/StoreLimits';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { outcomeOf } from '../../support/embedded/startedNodes';
import { largestTransaction } from '../../support/largestTransaction';
import { mountSmall, unless, unmount, whyNoMount } from '../../support/processes/disturbances';
import { until } from '../../support/until';
import { writeUntilFull } from '../../support/writeUntilFull';

/** Three real nodes with pairs, each on a small file system of its own. */

const mounting = unless(whyNoMount());
const MEMBERS = [0, 1, 2];

async function onSmallDisks(run: (log: LogClient, disks: string[], http: HttpCluster) => Promise<void>) {
  const cluster = await Cluster.createWithOwnKeys({}, CALM);
  const disks = MEMBERS.map((index) => cluster.directoryOf(index));
  try {
    for (const disk of disks) expect(mountSmall(disk, 100)).toBe(true);
    const http = await HttpCluster.of(cluster);
    const endpoints = MEMBERS.map((index) => `http://127.0.0.1:${http.portOf(index)}`);
    await run(connect({ endpoints, token: http.token, deadline: 2 * SERVES_WITHIN_MS }), disks, http);
  } finally {
    await Promise.all(cluster.running.map((node) => node.kill()));
    for (const disk of disks) unmount(disk);
    await cluster.end();
  }
}

function* times<Log>(count: number, logOf: (at: number) => Log) {
  for (let at = 0; at < count; at++) yield logOf(at);
}

const pairs = (count: number) =>
  times(count, (at) => ({ kv: 'put' as const, key: `user/${at}`, value: 'u'.repeat(100_000) }));
const events = (count: number) => times(count, () => ({ key: 'event', value: 'e'.repeat(100_000) }));
const trimAll = async (log: LogClient) => log.trim((await log.info()).committedIndex);

/**
 * Another program fills a disk, except for 5 MiB. It writes in steps, since the node may write too. Returns
 * whether it wrote.
 */
function fill(disk: string) {
  for (let hasWritten = false; ; hasWritten = true) {
    const { bavail, bsize } = statfsSync(disk);
    const bytes = Math.min(MiB, bavail * bsize - 5 * MiB);
    if (bytes <= 0) return hasWritten;
    appendFileSync(join(disk, 'other'), Buffer.alloc(bytes));
  }
}

/**
 * Fills all disks, and resolves when the nodes know that. A full node gives up its reserve, which is then
 * filled too.
 */
async function fillDisks(disks: string[], { cluster }: HttpCluster) {
  await cluster.converged();
  let fullChecks = 0;
  await until(SERVES_WITHIN_MS, 'the disks stay full', async () => {
    const hadSpace = disks.map(fill).includes(true);
    const areFull = (await cluster.infos()).every(({ problem }) => problem?.startsWith('No space'));
    fullChecks = areFull && !hadSpace ? fullChecks + 1 : 0;
    await new Promise((resolve) => setTimeout(resolve, DISK_POLL_MS));
    return fullChecks > 1 || undefined;
  });
}

mounting('deletes on full disks leave the room for the next trim, and work again after it', () =>
  onSmallDisks(async (log) => {
    await log.appendMany(pairs(200));
    await expect(log.appendMany(events(Infinity))).rejects.toThrow('no space');
    const deletes = times(Infinity, (at) => ({
      kv: 'delete' as const,
      key: `${at}`.padEnd(1000, '.'),
      value: '',
    }));
    await expect(log.appendMany(deletes)).rejects.toThrow('no space');
    await trimAll(log);
    await log.kv().delete('user/0');
    await until(SERVES_WITHIN_MS, 'a put', () =>
      log
        .kv()
        .put('a', '1')
        .catch(() => undefined),
    );
    expect((await log.kv().get('user/199'))?.value).toHaveLength(100_000);
  }),
);

mounting(
  'pairs that expire on full disks leave the room for the next trim, and the rest expire after it',
  () =>
    onSmallDisks(async (log) => {
      await log.appendMany(pairs(200));
      await log.appendMany(events(100));
      // Their expiries are as long as their puts, and do not fit into the reserve.
      const withTtl = times(Infinity, (at) => ({
        kv: 'put' as const,
        key: `${at}`.padEnd(1000, '.'),
        value: '',
        ttlMs: 5000,
      }));
      await expect(log.appendMany(withTtl)).rejects.toThrow('no space');
      let { index: last } = await log.info();
      await until(SERVES_WITHIN_MS, 'no more pairs expire', async () => {
        const before = last;
        await new Promise((resolve) => setTimeout(resolve, 6000));
        ({ index: last } = await log.info());
        return last === before || undefined;
      });
      expect(await log.get(last)).toMatchObject({ expired: true });
      expect(await log.trim(last)).toEqual({ floor: last });
      await until(
        SERVES_WITHIN_MS,
        'all have expired',
        async () => (await log.info()).pairs === 200 || undefined,
      );
      expect((await log.kv().get('user/0'))?.value).toHaveLength(100_000);
    }),
);

mounting('the largest transaction is refused whole on full disks, and stored again after a trim', () =>
  onSmallDisks(async (log, _, { cluster }) => {
    let stored = 0;
    await writeUntilFull(async () => (stored += (await largestTransaction(log)).length));
    expect(await cluster.converged()).toMatchObject({ index: stored });
    expect(cluster.running).toHaveLength(MEMBERS.length);
    await log.trim(stored - 1);
    const logs = await until(SERVES_WITHIN_MS, 'there is room', () =>
      largestTransaction(log).catch(() => undefined),
    );
    expect(logs[0]?.transaction).toEqual({ first: stored + 1, last: stored + TRANSACTION_LOGS_MAX });
  }),
);

mounting('a trim copies one small pair although another file leaves only 5 MiB', () =>
  onSmallDisks(async (log, disks, http) => {
    await log.kv().put('flag', 'small');
    const { index } = await log.append('event', 'before the trim');
    await log.appendMany(events(200));
    await fillDisks(disks, http);
    expect(await trimAll(log)).toEqual({ floor: index + 200 });
    expect((await log.kv().get('flag'))?.value).toBe('small');
  }),
);

mounting('a trim whose copies do not fit fails with its floor and the bytes, and works with them', () =>
  onSmallDisks(async (log, disks, http) => {
    await log.appendMany(events(2));
    await log.appendMany(pairs(200));
    await fillDisks(disks, http);
    const failure = {
      code: 'STORE_FULL',
      message: expect.stringMatching(/floor 2, .* \d{8} more bytes .* "user\/0"/) as string,
    };
    await expect(trimAll(log)).rejects.toMatchObject(failure);
    expect((await log.info()).problem).toMatch(/A trim must copy pairs, and needs \d{8} more bytes/);
    expect(await outcomeOf(log.kv().delete('user/0'))).toBe('ok');
    for (const disk of disks) rmSync(join(disk, 'other'));
    await until(SERVES_WITHIN_MS, 'a put', () =>
      log
        .kv()
        .put('a', '1')
        .catch(() => undefined),
    );
    expect((await log.info()).floor).toBe(2);
    expect(await trimAll(log)).toEqual({ floor: 204 });
  }),
);
