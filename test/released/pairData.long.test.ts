import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { PutOptions } from '../../src/client';
import { all } from '../support/all';
import { expectWhole, hashed, SampleCluster, sha256, type Entries, type SamplePair } from './SampleCluster';
import { foundersOf, readJson, unpack } from './samples';

/** All data of release 0.5.0, with today's nodes and command line. */

const VERSION = '0.5.0';

interface Contents {
  readonly lastLog: number;
  readonly lastLogHash: string;
  readonly pairs: number;
  readonly pairBytes: number;
}

/** A named put or delete, and the log that it made. */
interface Retry {
  readonly kv: 'put' | 'delete';
  readonly key: string;
  readonly value: string;
  readonly options: PutOptions;
  readonly index: number;
  readonly hash: string;
}

const { identity, retries, backup, directories, noPairs } = readJson('manifest.json', VERSION) as {
  readonly identity: string;
  readonly retries: readonly Retry[];
  readonly backup: Contents & Entries;
  readonly directories: Contents & {
    readonly level: number;
    readonly floor: number;
    readonly logsSha256: string;
    readonly nodes: Readonly<Record<string, Entries>>;
  };
  readonly noPairs: readonly string[];
};

const PAIRS = readJson('pairs.json', VERSION) as readonly SamplePair[];
const PAIRS_OF_BACKUP = readJson('pairs-of-backup.json', VERSION) as readonly SamplePair[];

let nodes: SampleCluster;
afterEach(() => nodes.end());

/** Checks the last log and the pairs of each node. */
async function expectHeld(contents: Contents, expected: readonly SamplePair[]): Promise<void> {
  const { lastLog, lastLogHash, pairs, pairBytes } = contents;
  expect(await nodes.cluster.converged()).toEqual({ index: lastLog, hash: lastLogHash });
  for (const node of nodes.cluster.members.keys()) {
    expect(await nodes.pairsAt(node)).toEqual(expected.map(hashed));
    expect(await nodes.cluster.node(node).info()).toMatchObject({
      level: directories.level,
      pairs,
      pairBytes,
    });
  }
}

test.each(['with', 'without'])(
  'killed directories of 0.5.0 %s their cache of pairs verify, serve their logs and pairs, and store no retry again',
  async (cache) => {
    nodes = await SampleCluster.create(VERSION, foundersOf(VERSION));
    unpack('pairs-killed.tar.gz', nodes.cluster.dataDirectory, VERSION);
    for (const [node, held] of Object.entries(directories.nodes)) {
      const directory = nodes.cluster.directoryOf(Number(node));
      if (cache === 'without') rmSync(join(directory, 'pairs'));
      await expectWhole(directory, held);
    }
    await nodes.start();
    expect(await nodes.cluster.identity()).toBe(identity);
    await expectHeld(directories, PAIRS);

    for (const node of nodes.cluster.members.keys()) {
      const client = nodes.clientOf(node);
      const logs = await all(client.scan({ from: directories.floor + 1 }));
      const rows = logs.map(({ index, term, hash, createdAt, kv = null, log }) => [
        ...[index, term, hash, createdAt, kv],
        ...[log.key, log.value.value],
      ]);
      expect(sha256(JSON.stringify(rows))).toBe(directories.logsSha256);
      const pairs = client.kv();
      expect(await Promise.all(noPairs.map((key) => pairs.get(key)))).toEqual(noPairs.map(() => null));
      for (const { kv, key, value, options, index, hash } of retries) {
        const again = kv === 'put' ? pairs.put(key, value, options) : pairs.delete(key, options);
        expect(await again).toMatchObject({ index, hash });
      }
    }
    await expectHeld(directories, PAIRS);
  },
);

test('a backup of 0.5.0 verifies, and a restore gives exactly its pairs', async () => {
  nodes = await SampleCluster.create(VERSION);
  await nodes.restore('pairs.backup', backup);
  await nodes.start();
  await expectHeld(backup, PAIRS_OF_BACKUP);
});

test('an export of 0.5.0, imported into a new cluster, gives the keys and values of its pairs', async () => {
  nodes = await SampleCluster.create(VERSION);
  await nodes.start();
  await nodes.import('export.ndjson');
  const [imported, exported] = [await nodes.pairsAt(0), PAIRS_OF_BACKUP.map(hashed)].map((pairs) =>
    pairs.map(({ key, valueSha256 }) => [key, valueSha256]),
  );
  expect(imported).toEqual(exported);
});

test('a transaction in an export by 0.5.0 is imported as single logs', async () => {
  nodes = await SampleCluster.create(VERSION);
  await nodes.start();
  await nodes.import('transaction.ndjson');
  const logs = await all(nodes.clientOf(0).scan());
  expect(logs.map(({ kv, log, transaction }) => [kv, log.key, log.value.value, transaction])).toEqual([
    ['put', 'stock/tea', '5', undefined],
    ['put', 'stock/tea', '4', undefined],
    [undefined, 'order/17', 'tea', undefined],
  ]);
});
