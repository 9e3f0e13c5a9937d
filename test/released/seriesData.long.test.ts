/** All data of release 0.8.0, with today's nodes, client and command line. */
import { join } from 'node:path';
import { listConsumers, type AppendOptions, type LogEntry } from '../../src/client';
import { SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { refusalOf } from '../support/refusalOf';
import { until } from '../support/until';
import { expectSearches } from './expectSearches';
import { contentOf } from './httpAnswers';
import { isUsersKey, SampleCluster, sha256, type SamplePair } from './SampleCluster';
import { expectRemaining, startInstance, type SampleConsumer } from './sampleConsumers';
import { foundersOf, newFolder, readCompressed, readJson, unpack } from './samples';
import { everyLog } from '../support/withRecords';

const VERSION = '0.8.0';

const { tokens, identity, floor, lastLog, headHash, transaction } = readJson('manifest.json', VERSION) as {
  tokens: Record<'billing' | 'read' | 'append' | 'removed', string>;
  identity: string;
  floor: number;
  lastLog: number;
  headHash: string;
  transaction: { body: object; headers: Record<string, string>; indexes: number[] };
};

/** As `verify` of 0.8.0 prints them for each node. */
const ENTRIES = { entries: 859, head: headHash };

const LOGS = readCompressed('logs.json', VERSION) as LogEntry[];
const CONSUMERS = readJson('consumers.json', VERSION) as SampleConsumer[];
const POINTS = readJson('points.json', VERSION) as {
  until: string;
  lastIndex: number;
  isTrimmed?: boolean;
}[];
const NAMES = readJson('names.json', VERSION) as {
  key: string;
  value: string;
  options: AppendOptions;
  index: number;
}[];
const PREFIXES = ['item/', 'item/thé/', 'item/茶/01', 'order/', 'order/nul\0', 'across/', 'seen/marks/'];

/** LOGS has a long value as this mark and its hash. */
const HASHED = 'sha256:';

function hashOf(value: string): string {
  return value.startsWith(HASHED) ? value.slice(HASHED.length) : sha256(value);
}

function withHash({ log: { key, value }, ...entry }: LogEntry): object {
  return { ...entry, key, nonce: value.nonce, valueSha256: hashOf(value.value) };
}

/** The pairs that the logs up to an index leave, in the order of `kv list`. */
function pairsUpTo(lastIndex: number): SamplePair[] {
  const pairs = new Map<string, SamplePair>();
  for (const { index, kv, createdAt, ttlMs, log } of LOGS.filter((entry) => entry.index <= lastIndex)) {
    const pair = { key: log.key, index, createdAt, valueSha256: hashOf(log.value.value) };
    if (kv === 'put') pairs.set(log.key, { ...pair, ...(ttlMs !== undefined && { ttlMs }) });
    if (kv === 'delete') pairs.delete(log.key);
  }
  return [...pairs.values()].sort((one, other) =>
    Buffer.compare(Buffer.from(one.key), Buffer.from(other.key)),
  );
}

let nodes: SampleCluster;

/** Each node has exactly these logs and their pairs. Its only later logs are expiries. */
async function expectHeld(from: number, to: number): Promise<void> {
  const expected = LOGS.filter(({ index }) => index >= from && index <= to).map(withHash);
  for (const node of nodes.cluster.members.keys()) {
    const logs = await everyLog(nodes.clientOf(node), { from, to });
    expect(logs).toHaveLength(to - from + 1);
    expect(logs.filter(({ log }) => isUsersKey(log)).map(withHash)).toEqual(expected);
    await nodes.expectPairs(node, pairsUpTo(to), to);
    expect(await nodes.cluster.node(node).info()).toMatchObject({ floor: from - 1 });
  }
}

/** Repeats named appends at each node. Each must get its first log. */
async function repeat(names: typeof NAMES): Promise<void> {
  for (const node of nodes.cluster.members.keys())
    for (const { key, value, options, index } of names)
      expect(await nodes.clientOf(node).append(key, value, options)).toEqual(
        LOGS.find((entry) => entry.index === index),
      );
}

function unpackSeries(): string {
  return join(unpack('backups.tar.gz', newFolder(), VERSION), 'backups');
}

async function expectContinues(sample: SampleConsumer): Promise<void> {
  // Without its age, a consumer gets the events that have waited for it.
  const instance = startInstance(nodes, { ...sample, options: { ...sample.options, minAgeMs: 0 } });
  await expectRemaining(nodes, sample, instance);
  // Each new instance hears of an event that was blamed for a crash.
  expect(instance.errors).toMatchObject(sample.name === 'crashing' ? [{ code: 'LOCK_LOST' }] : []);
}

describe('with the killed nodes of 0.8.0', () => {
  beforeAll(async () => {
    nodes = await SampleCluster.create(VERSION, foundersOf(VERSION));
    await nodes.unpack('killed.tar.gz', [ENTRIES, ENTRIES, ENTRIES]);
    await nodes.start();
  });
  afterAll(() => nodes.end());

  test('each node has the identity, the logs and the pairs', async () => {
    expect(await nodes.cluster.identity()).toBe(identity);
    await expectHeld(floor + 1, lastLog);
  });

  test('each node finds the logs of keys and prefixes', async () => {
    for (const node of nodes.cluster.members.keys())
      await expectSearches(nodes.clientOf(node), { from: floor + 1, to: lastLog }, PREFIXES);
  });

  test('a repeat of each named append and of the named transaction stores nothing', async () => {
    await repeat(NAMES);
    const { body, headers, indexes } = transaction;
    for (const node of nodes.cluster.members.keys()) {
      const answer = await nodes.send(node, { method: 'POST', path: '/v1/transaction', headers, body });
      expect([answer.status, contentOf(answer)]).toMatchObject([
        201,
        { logs: LOGS.filter(({ index }) => indexes.includes(index)) },
      ]);
    }
    await expectHeld(floor + 1, lastLog);
  });

  test('the list of consumers counts the remaining events that are due, and the failing ones', async () => {
    await until(SERVES_WITHIN_MS, 'the waiting events are counted', async () => {
      const { consumers } = await listConsumers(nodes.log);
      return consumers.every(({ waiting }) => waiting !== null) || undefined;
    });
    expect((await listConsumers(nodes.log)).consumers).toHaveLength(CONSUMERS.length);
    for (const { name, options, remaining, failedAttempts } of CONSUMERS) {
      // The list is as of the last save, and `marks` has committed four events since.
      const unsaved = name === 'marks' ? 4 : 0;
      const waiting = options.minAgeMs === undefined ? remaining.length + unsaved : 0;
      const failing = Object.entries(failedAttempts).map(([index, attempts]) => ({
        index: Number(index),
        attempts,
      }));
      expect((await listConsumers(nodes.log, { name })).consumers).toMatchObject([
        { name, fault: null, waiting, failing },
      ]);
    }
  });

  test('the metrics have each released name and type', async () => {
    const { body } = await nodes.send(0, { method: 'GET', path: '/metrics' });
    expect(body.split('\n')).toEqual(expect.arrayContaining(readJson('metrics.json', VERSION) as string[]));
  });

  test('a pair with a TTL of 15 seconds expires after the start', async () => {
    const next = { key: 'ttl/fifteen seconds', from: lastLog + 1, wait: SERVES_WITHIN_MS };
    expect((await nodes.log.entries(next)).logs).toMatchObject([{ expired: true }]);
  });

  test.each(CONSUMERS)('the consumer $name handles its remaining events once, in order', expectContinues);

  test('each token keeps its scopes and prefixes, and the removed one is refused', async () => {
    const clientOf = (name: keyof typeof tokens) => nodes.clientOf(0, tokens[name]);
    const forbidden = { code: 'FORBIDDEN' };
    const appended = await clientOf('append').append('billing/1', 'tea');
    await expect(clientOf('append').get(appended.index)).rejects.toMatchObject(forbidden);
    expect(await clientOf('read').get(appended.index)).toEqual(appended);
    expect(await refusalOf(clientOf('read').append('billing/2', ''))).toMatchObject(forbidden);
    expect(await clientOf('billing').latest('billing/1')).toEqual(appended);
    await expect(clientOf('billing').latest('sales')).rejects.toMatchObject({
      ...forbidden,
      prefixes: ['billing/'],
    });
    await expect(clientOf('removed').info()).rejects.toMatchObject({ code: 'UNAUTHENTICATED' });
  });

  test('a backup adds an increment to the series of 0.8.0', async () => {
    const folder = unpackSeries();
    const { index } = await nodes.log.append('after', 'the upgrade');
    const { result } = JSON.parse(
      await nodes.shell(['backup', '--into', folder, '--url', nodes.urlOf(0), '--json']),
    ) as { result: { newSeries: unknown; lastIndex: number } };
    expect(result.newSeries).toBeNull();
    expect(result.lastIndex).toBeGreaterThanOrEqual(index);
    expect(await nodes.shell(['verify', folder])).toContain('5 files');
  });
});

describe('with the restored series of 0.8.0', () => {
  beforeAll(async () => {
    nodes = await SampleCluster.create(VERSION);
    await nodes.restoreFrom(unpackSeries());
    await nodes.start();
  });
  afterAll(() => nodes.end());

  test('verify finds its four files whole', async () => {
    expect(await nodes.shell(['verify', unpackSeries()])).toContain(
      `4 files, identity ${identity}, head hash ${headHash}`,
    );
  });

  test('the node has the logs and pairs, and a repeat of an append without since stores nothing', async () => {
    await repeat(NAMES.filter(({ options }) => options.since === undefined));
    await expectHeld(floor + 1, lastLog);
  });

  test.each(CONSUMERS)('the consumer $name handles its remaining events once, in order', expectContinues);
});

test.each(POINTS)(
  'the series of 0.8.0, restored until $until, has the logs and pairs up to $lastIndex',
  async ({ until: point, lastIndex, isTrimmed = false }) => {
    nodes = await SampleCluster.create(VERSION);
    try {
      await nodes.restoreFrom('--until', point, unpackSeries());
      await nodes.start();
      await expectHeld(isTrimmed ? floor + 1 : 1, lastIndex);
    } finally {
      await nodes.end();
    }
  },
);
