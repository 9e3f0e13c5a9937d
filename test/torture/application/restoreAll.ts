/**
 * The end of a run: a last backup, and a restore of each series to a scratch node, as docs/backup.md has it.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { connect, type LogClient } from '../../../src/client';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { seriesNames } from '../../../src/backup/Series';
import { Cluster } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import type { Application } from './Application';
import type { BackupOutcome, KeptLog, RestoredSeries } from './backupChecks';
import { everyPair } from '../../support/withRecords';

export async function restoreAll(application: Application): Promise<BackupOutcome> {
  const { nodes, backups, supervisor, log } = application;
  // A later trim would let the cluster differ from its last backup.
  await nodes.endRetention();
  await backups.take();
  await supervisor.outputOf(['verify', backups.folder], process.env);
  const names = seriesNames(backups.folder);
  const restored: RestoredSeries[] = [];
  for (const name of names) restored.push(await restore(application, name, name === names.at(-1)));
  return { backups: backups.taken, restored, cluster: await keptLogOf(log) };
}

async function restore(application: Application, name: string, isLast: boolean): Promise<RestoredSeries> {
  const { supervisor, backups, observer } = application;
  const scratch = await Cluster.createWithOwnKeys({}, undefined, [generateKeyPair()]);
  try {
    const words = ['restore', '--json', join(backups.folder, name)];
    const printed = await supervisor.outputOf(words, scratch.environmentOf(0));
    const { lastIndex } = (JSON.parse(printed) as { result: { lastIndex: number } }).result;
    const http = await HttpCluster.of(scratch);
    const log = connect({ endpoints: [`http://127.0.0.1:${http.portOf(0)}`], token: http.token });
    try {
      // A node carries out a committed trim in the background.
      if (isLast)
        await supervisor.until(
          'the restored node has the floor of the cluster',
          async () => (await log.info()).floor === (await application.log.info()).floor,
        );
      const lastHash = (await log.get(lastIndex))?.hash ?? '';
      const found = { lastHash, pairs: await pairsOf(log, 'lasting') };
      return { name, lastIndex, found, observed: observer.stateAt(lastIndex), kept: await keptLogOf(log) };
    } finally {
      await log.close();
    }
  } finally {
    await scratch.end();
  }
}

async function keptLogOf(log: LogClient): Promise<KeptLog> {
  const { floor, index: lastIndex, hash: lastHash } = await log.info();
  const digest = createHash('sha256');
  for (const keyPrefix of ['', '_mokka/'])
    for await (const entry of log.scan({ from: floor + 1, keyPrefix })) digest.update(JSON.stringify(entry));
  return { floor, lastIndex, lastHash, digest: digest.digest('hex'), pairs: await pairsOf(log, 'all') };
}

async function pairsOf(log: LogClient, which: 'all' | 'lasting'): Promise<Map<string, string>> {
  const pairs = new Map<string, string>();
  for (const { key, value, ttlMs } of await everyPair(log))
    if (which === 'all' || ttlMs === undefined) pairs.set(key, value);
  return pairs;
}
