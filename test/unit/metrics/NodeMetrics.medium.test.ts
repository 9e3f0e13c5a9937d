import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startNode } from '../../../src';
import { AddCounts } from '../../../src/mokka/pushes/AddCounts';
import { DURATION_BOUNDS_MS, DurationCounts } from '../../../src/collections/DurationCounts';
import { RequestError } from '../../../src/shared/requestErrors';
import type { MemberStatus } from '../../../src/api';
import type { ConsumerList, ConsumerStatus } from '../../../src/shared/consumers/consumerStatus';
import { NodeMetrics } from '../../../src/metrics/NodeMetrics';
import type { NodeVitals } from '../../../src/mokka/status/NodeView';
import { IDLE_CONSUMER } from '../../support/consumers/idleConsumer';
import { NO_CONSUMERS } from '../../support/fakes/unused';
import { LoneNode } from '../mokka/LoneNode';
import { type Exposed, parseExposition } from '../../support/metrics/exposition';
import { temporaryFolder } from '../../support/temporaryFolder';
import { until } from '../../support/until';

const TYPES = {
  mokka_has_leader: 'gauge',
  mokka_http_certificate_expiry_timestamp_seconds: 'gauge',
  mokka_is_leader: 'gauge',
  mokka_leader_changes_total: 'counter',
  mokka_term: 'gauge',
  mokka_problem: 'gauge',
  mokka_committed_index: 'gauge',
  mokka_adds_total: 'counter',
  mokka_add_duration_seconds: 'histogram',
  mokka_pending_adds: 'gauge',
  mokka_pairs: 'gauge',
  mokka_pair_bytes: 'gauge',
  mokka_journal_sync_duration_seconds: 'histogram',
  mokka_followers: 'gauge',
  mokka_peer_connected: 'gauge',
  mokka_peer_behind_entries: 'gauge',
  mokka_peer_clock_offset_seconds: 'gauge',
  mokka_peer_info: 'gauge',
  mokka_cluster_level: 'gauge',
  mokka_store_bytes: 'gauge',
  mokka_store_fill_ratio: 'gauge',
  mokka_store_unindexed_segments: 'gauge',
  mokka_disk_free_bytes: 'gauge',
  mokka_event_loop_delay_seconds: 'summary',
  mokka_trims_total: 'counter',
  mokka_floor_index: 'gauge',
  mokka_erasing: 'gauge',
  mokka_expiries_total: 'counter',
  mokka_transactions_refused_total: 'counter',
  mokka_memory_resident_bytes: 'gauge',
  mokka_memory_heap_bytes: 'gauge',
  mokka_build_info: 'gauge',
  mokka_consumer_oldest_age_seconds: 'gauge',
  mokka_consumer_waiting_events: 'gauge',
  mokka_consumer_failing_keys: 'gauge',
  mokka_consumer_paused_keys: 'gauge',
  mokka_consumer_all_keys_pause_end_timestamp_seconds: 'gauge',
  mokka_consumer_dead_events: 'gauge',
  mokka_consumer_paused: 'gauge',
  mokka_consumer_at_limit: 'gauge',
  mokka_consumer_running: 'gauge',
  mokka_consumer_worker_events: 'gauge',
  mokka_consumer_passed_by_trim: 'gauge',
  mokka_consumer_holds_retention: 'gauge',
  mokka_consumer_records_unusable: 'gauge',
  mokka_consumers_unlisted: 'gauge',
};

const LEADER: NodeVitals = {
  info: {
    index: 42,
    hash: '',
    term: 7,
    createdAt: 0,
    committedIndex: 41,
    floor: 0,
    node: 1,
    state: 'leader',
    leader: 1,
    currentTerm: 9,
    membership: 'voter',
    level: 1,
    peers: [],
    problem: null,
  },
  members: [
    memberOf(0, { behind: 3, clockOffset: -250, version: '0.2.0' }),
    memberOf(1, { behind: 0, clockOffset: 0 }),
    memberOf(2, { reachable: false, behind: 40, version: null }),
  ],
  storeFill: 0.25,
  unindexedSegments: 3,
  leaderChanges: 4,
  adds: new AddCounts(),
  writes: new DurationCounts(),
  pendingAdds: 17,
  followers: 2,
};

function memberOf(node: number, more: Partial<MemberStatus>): MemberStatus {
  return { node, address: '', role: 'follower', reachable: true, behind: null, clockOffset: null, ...more };
}

let directory: string;
let open: NodeMetrics[];

beforeEach(() => {
  directory = temporaryFolder();
  open = [];
});
afterEach(() => {
  for (const metrics of open) metrics.close();
});

function metricsOf(vitals: () => NodeVitals, dataDirectory: string | null = directory): NodeMetrics {
  const metrics = new NodeMetrics({ vitals, served: { consumers: NO_CONSUMERS } }, { dataDirectory });
  open.push(metrics);
  return metrics;
}

async function exposed(vitals: NodeVitals, dataDirectory?: string | null): Promise<Map<string, Exposed>> {
  return parseExposition(await metricsOf(() => vitals, dataDirectory).text());
}

/** A metric's values by their labels, as `peer=0`. */
function valuesOf(metrics: ReadonlyMap<string, Exposed>, name: string): Record<string, number> {
  const samples = metrics.get(name)?.samples ?? [];
  return Object.fromEntries(
    samples.map(({ name: own, labels, value }) => [
      own.slice(name.length) +
        Object.entries(labels)
          .map(([label, text]) => `${label}=${text}`)
          .join(),
      value,
    ]),
  );
}

test('the text has exactly the expected metrics, each with its type', async () => {
  const metrics = await exposed(LEADER);
  expect(Object.fromEntries([...metrics].map(([name, { type }]) => [name, type]))).toEqual(TYPES);
});

test('names, units and help texts follow the rules of promtool', async () => {
  for (const [name, { type, help }] of await exposed(LEADER)) {
    expect([name, name.endsWith('_total')]).toEqual([name, type === 'counter']);
    expect(name).not.toMatch(
      /_(ms|milliseconds|minutes|kilobytes|kb|mb|count|sum|bucket|gauge|counter)(_|$)/,
    );
    expect(
      name.includes('duration') ||
        name.includes('delay') ||
        name.includes('offset') ||
        name.includes('_age_') ||
        name.includes('timestamp'),
    ).toBe(name.endsWith('_seconds'));
    expect(help).toMatch(/^[A-Z].*\.$/);
  }
});

test('the content type is that of the Prometheus text format', () => {
  expect(metricsOf(() => LEADER).contentType).toBe('text/plain; version=0.0.4; charset=utf-8');
});

test('a leader reports its own state and that of its peers', async () => {
  const metrics = await exposed(LEADER);
  const plain = [...metrics.keys()].filter((name) => Object.keys(valuesOf(metrics, name)).join() === '');
  const reported = Object.fromEntries(plain.map((name) => [name, valuesOf(metrics, name)['']]));
  expect(reported).toEqual({
    mokka_consumers_unlisted: 0,
    mokka_trims_total: 0,
    mokka_expiries_total: 0,
    mokka_floor_index: 0,
    mokka_erasing: 0,
    mokka_memory_heap_bytes: expect.any(Number) as unknown,
    mokka_memory_resident_bytes: expect.any(Number) as unknown,
    mokka_has_leader: 1,
    mokka_is_leader: 1,
    mokka_leader_changes_total: 4,
    mokka_term: 9,
    mokka_cluster_level: 1,
    mokka_committed_index: 41,
    mokka_pending_adds: 17,
    mokka_pairs: 0,
    mokka_pair_bytes: 0,
    mokka_followers: 2,
    mokka_problem: 0,
    mokka_store_bytes: 0,
    mokka_store_fill_ratio: 0.25,
    mokka_store_unindexed_segments: 3,
    mokka_disk_free_bytes: expect.any(Number) as number,
  });
  expect(valuesOf(metrics, 'mokka_peer_connected')).toEqual({ 'peer=0': 1, 'peer=2': 0 });
  expect(valuesOf(metrics, 'mokka_peer_behind_entries')).toEqual({ 'peer=0': 3, 'peer=2': 40 });
  expect(valuesOf(metrics, 'mokka_peer_clock_offset_seconds')).toEqual({ 'peer=0': -0.25 });
  expect(valuesOf(metrics, 'mokka_peer_info')).toEqual({
    'peer=0,version=0.2.0': 1,
    'peer=2,version=unknown': 1,
  });
});

test('a node without a leader omits the values that it does not know', async () => {
  const info = { ...LEADER.info, state: 'candidate', leader: null, problem: 'No leader.' } as const;
  const metrics = await exposed({ ...LEADER, info, members: [memberOf(0, { reachable: false })] });
  expect(valuesOf(metrics, 'mokka_has_leader')).toEqual({ '': 0 });
  expect(valuesOf(metrics, 'mokka_is_leader')).toEqual({ '': 0 });
  expect(valuesOf(metrics, 'mokka_problem')).toEqual({ '': 1 });
  expect(valuesOf(metrics, 'mokka_peer_connected')).toEqual({ 'peer=0': 0 });
  expect(valuesOf(metrics, 'mokka_peer_behind_entries')).toEqual({});
});

test('a value of a peer that is no longer known is omitted, not repeated', async () => {
  let { members } = LEADER;
  const metrics = metricsOf(() => ({ ...LEADER, members }));
  await metrics.text();
  members = [memberOf(0, { behind: 1 })];
  const now = parseExposition(await metrics.text());
  expect(valuesOf(now, 'mokka_peer_behind_entries')).toEqual({ 'peer=0': 1 });
  expect(valuesOf(now, 'mokka_peer_clock_offset_seconds')).toEqual({});
});

test('adds are counted by result, with 0 for errors that never occurred, and without labels for keys', async () => {
  const adds = new AddCounts();
  for (const ms of [0.1, 0.25, 0.3, 20_000]) adds.committed.took(ms);
  adds.refused(new RequestError('BUSY', ''));
  adds.refused(new RequestError('BUSY', ''));
  adds.refused(new TypeError('a bug'));
  const metrics = await exposed({ ...LEADER, adds });
  expect(valuesOf(metrics, 'mokka_adds_total')).toMatchObject({
    'result=ok': 4,
    'result=BUSY': 2,
    'result=INTERNAL': 1,
    'result=NO_LEADER': 0,
    'result=STORE_FULL': 0,
    'result=TRIMMED': 0,
    'result=UNKNOWN_OUTCOME': 0,
  });
  const durations = valuesOf(metrics, 'mokka_add_duration_seconds');
  expect(durations).toMatchObject({
    '_bucketle=0.00025': 2,
    '_bucketle=0.0005': 3,
    '_bucketle=8.192': 3,
    '_bucketle=+Inf': 4,
    _count: 4,
  });
  expect(durations['_sum']).toBeCloseTo(20.00065);
  const labels = [...metrics.values()].flatMap(({ samples }) =>
    samples.flatMap((one) => Object.keys(one.labels)),
  );
  expect([...new Set(labels)].sort()).toEqual(['le', 'node', 'peer', 'quantile', 'result', 'version']);
});

test('write times are reported in buckets from a quarter of a millisecond, doubled up to eight seconds', async () => {
  const writes = new DurationCounts();
  for (const bound of DURATION_BOUNDS_MS) writes.took(bound);
  const metrics = await exposed({ ...LEADER, writes });
  const buckets = metrics
    .get('mokka_journal_sync_duration_seconds')
    ?.samples.filter(({ labels }) => 'le' in labels);
  expect(buckets?.map(({ labels }) => Number(labels['le'])).slice(0, -1)).toEqual(
    DURATION_BOUNDS_MS.map((ms) => ms / 1000),
  );
  expect(buckets?.map(({ value }) => value)).toEqual([...DURATION_BOUNDS_MS.map((_, at) => at + 1), 16]);
});

test('the store’s size is the sum of its files, and its disk’s free space is reported', async () => {
  writeFileSync(join(directory, 'journal-0'), 'x'.repeat(1000));
  mkdirSync(join(directory, 'log'));
  writeFileSync(join(directory, 'log', '00000000000000000001.seg'), 'x'.repeat(100));
  const metrics = await exposed(LEADER);
  expect(valuesOf(metrics, 'mokka_store_bytes')).toEqual({ '': 1100 });
  expect(valuesOf(metrics, 'mokka_disk_free_bytes')['']).toBeGreaterThan(0);
});

test('a store in memory reports no size and no free space', async () => {
  const metrics = await exposed(LEADER, null);
  expect(valuesOf(metrics, 'mokka_store_bytes')).toEqual({});
  expect(valuesOf(metrics, 'mokka_disk_free_bytes')).toEqual({});
});

test('the versions are those of package.json and of Node.js', async () => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  const metrics = await exposed(LEADER);
  expect(metrics.get('mokka_build_info')?.samples).toEqual([
    { name: 'mokka_build_info', labels: { version, node: process.version }, value: 1 },
  ]);
});

test('two concurrent scrapes return the same values', async () => {
  const metrics = metricsOf(() => LEADER, null);
  const [one, other] = await Promise.all([metrics.text(), metrics.text()]);
  const withoutProcess = (text: string): string => text.replaceAll(/^mokka_(event_loop|memory).*$/gm, '');
  expect(withoutProcess(one)).toBe(withoutProcess(other));
});

test('a scrape of a stopped node rejects with the node’s error', async () => {
  const stopped = new RequestError('NODE_UNREACHABLE', 'this node has stopped');
  const metrics = metricsOf(() => {
    throw stopped;
  });
  await expect(metrics.text()).rejects.toBe(stopped);
});

test('a node can be measured before it is connected, and not after it has stopped', async () => {
  const node = new LoneNode();
  const metrics = metricsOf(() => node.vitals(), null);
  await node.logApi.push('key', { value: 'too early' }, { deadline: 0 }).catch(() => undefined);
  const early = parseExposition(await metrics.text());
  expect(valuesOf(early, 'mokka_has_leader')).toEqual({ '': 0 });
  expect(valuesOf(early, 'mokka_adds_total')).toMatchObject({ 'result=ok': 0, 'result=NODE_UNREACHABLE': 1 });
  await node.disconnect();
  await expect(metrics.text()).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
});

test('a running node counts its leaders, adds, writes and subscribers', async () => {
  const node = new LoneNode();
  const elected = new Promise<void>((resolve) =>
    node.on('state', () => node.vitals().info.state === 'leader' && resolve()),
  );
  node.connect();
  await elected;
  for (const value of ['a', 'b']) await node.logApi.push('key', { value });
  const logs = node.follow();
  await logs.next();
  const metrics = parseExposition(await metricsOf(() => node.vitals(), null).text());
  expect(valuesOf(metrics, 'mokka_has_leader')).toEqual({ '': 1 });
  expect(valuesOf(metrics, 'mokka_is_leader')).toEqual({ '': 1 });
  expect(valuesOf(metrics, 'mokka_leader_changes_total')).toEqual({ '': 1 });
  expect(valuesOf(metrics, 'mokka_committed_index')).toEqual({ '': 2 });
  expect(valuesOf(metrics, 'mokka_adds_total')).toMatchObject({ 'result=ok': 2 });
  expect(valuesOf(metrics, 'mokka_add_duration_seconds')).toMatchObject({ _count: 2 });
  expect(valuesOf(metrics, 'mokka_journal_sync_duration_seconds')['_count']).toBeGreaterThanOrEqual(2);
  expect(valuesOf(metrics, 'mokka_pending_adds')).toEqual({ '': 0 });
  expect(valuesOf(metrics, 'mokka_followers')).toEqual({ '': 1 });
  await logs.return();
  await node.disconnect();
});

test('the resident memory is left out while it cannot be read, and the heap is still reported', async () => {
  expect(valuesOf(await exposed(LEADER), 'mokka_memory_resident_bytes')['']).toBeGreaterThan(1e6);
  const rss = jest.spyOn(process.memoryUsage, 'rss').mockImplementation(() => {
    throw new Error('EMFILE');
  });
  const metrics = await exposed(LEADER).finally(() => rss.mockRestore());
  expect(valuesOf(metrics, 'mokka_memory_resident_bytes')).toEqual({});
  expect(valuesOf(metrics, 'mokka_memory_heap_bytes')['']).toBeGreaterThan(1e6);
});

test('a real node counts a conflict of a transaction but not of a put, an expiry, and a repeated trim once', async () => {
  const { mokka, log, stop } = await startNode({ memory: true, logLevel: 'error' });
  try {
    await log.transaction(async (tx) => {
      if ((await tx.kv().get('stock')) === null)
        await mokka.logApi.push('stock', { value: '1' }, { kv: 'put' });
      tx.append('order', 'placed');
    });
    await expect(log.kv().put('stock', '2', { ifIndex: 0 })).rejects.toThrow();
    await log.kv().put('offer', '', { ttlMs: 1000 });
    await until(60_000, 'the pair expires', async () => (await log.kv().get('offer')) === null || undefined);
    await log.trim(2);
    await log.trim(2);
    const metrics = await exposed(mokka.vitals());
    expect(valuesOf(metrics, 'mokka_transactions_refused_total')).toMatchObject({
      'result=CONDITION_FAILED': 1,
      'result=STORE_FULL': 0,
    });
    expect(valuesOf(metrics, 'mokka_expiries_total')).toEqual({ '': 1 });
    expect(valuesOf(metrics, 'mokka_trims_total')).toEqual({ '': 1 });
    expect(valuesOf(metrics, 'mokka_floor_index')).toEqual({ '': 2 });
  } finally {
    await stop();
  }
});

describe('the metrics of consumers', () => {
  const IDLE: ConsumerStatus = { ...IDLE_CONSUMER, instance: 'a:1' };

  async function exposedWith(consumers: Partial<ConsumerStatus>[]): Promise<Map<string, Exposed>> {
    const recent = (): Promise<ConsumerList> =>
      Promise.resolve({ consumers: consumers.map((fields) => ({ ...IDLE, ...fields })), unlisted: 7 });
    const served = { consumers: { recent } };
    const metrics = new NodeMetrics({ vitals: () => LEADER, served }, { dataDirectory: null });
    open.push(metrics);
    return parseExposition(await metrics.text());
  }

  test.each<[string, Partial<ConsumerStatus>, number | undefined]>([
    ['oldest_age_seconds', { waiting: null, oldest: { index: 1, key: 'k', ageMs: 1500 } }, 1.5],
    ['oldest_age_seconds', { waiting: null }, undefined],
    ['waiting_events', { waiting: 3 }, 3],
    ['waiting_events', { waiting: null }, undefined],
    ['failing_keys', { failingKeys: 2 }, 2],
    ['paused_keys', { pausedKeys: 4 }, 4],
    ['all_keys_pause_end_timestamp_seconds', { allKeysUntil: 1500 }, 1.5],
    ['dead_events', { deadEvents: 5 }, 5],
    ['paused', { pausedAt: 1000 }, 1],
    ['at_limit', { isAtLimit: true }, 1],
    ['running', { instance: null }, 0],
    ['passed_by_trim', { isPassedByTrim: true }, 1],
    ['holds_retention', { holdsRetention: true }, 1],
    ['records_unusable', { fault: 'progress is malformed' }, 1],
    ['records_unusable', { needed: null }, 1],
  ])('%s of a consumer with %j is %s', async (name, fields, value) => {
    const metrics = await exposedWith([IDLE, { name: 'other', ...fields }]);
    expect(valuesOf(metrics, `mokka_consumer_${name}`)).toEqual({
      'consumer=idle': Number(name === 'running'),
      'consumer=other': value,
    });
  });

  test('have the events of each worker, and add up those of one process', async () => {
    const workers = Object.entries({ 'a:1': [3, 4], 'b:2': [0], 'c:3': [null] }).flatMap(
      ([instance, counts]) => counts.map((events) => ({ instance, events, isStandby: false })),
    );
    expect(valuesOf(await exposedWith([{ name: 'c', workers }]), 'mokka_consumer_worker_events')).toEqual({
      'consumer=c,worker=a:1': 7,
      'consumer=c,worker=b:2': 0,
    });
  });

  test('count the unlisted ones', async () => {
    expect(valuesOf(await exposedWith([]), 'mokka_consumers_unlisted')).toEqual({ '': 7 });
  });

  test('give each odd name a series of its own', async () => {
    const names = [
      'a',
      'a,',
      'a ',
      'a\n',
      'a\\n',
      'a\\',
      'a"} 1',
      'a\u2028',
      '__proto__',
      '\u00e9',
      'e\u0301',
    ];
    const metrics = await exposedWith(names.map((name) => ({ name })));
    const labels = metrics.get('mokka_consumer_running')?.samples.map(({ labels }) => labels['consumer']);
    expect(labels?.map((label): unknown => JSON.parse(`"${label}"`))).toEqual(names);
  });
});
