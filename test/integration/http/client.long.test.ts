import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  connect,
  type ConnectOptions,
  type KeyOptions,
  type LogClient,
  type LogEntry,
  TrimmedError,
} from '../../../src/client';
import { HTTP_PORT_OFFSET } from '../../../src/config/httpConfig';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { refusalOf } from '../../support/refusalOf';
import { until } from '../../support/until';
import { rounds } from '../../support/cluster/checks/rounds';
import { runs } from '../../support/runs';
import { setTimeout as delay } from 'node:timers/promises';

/** Appends in flight at once. */
const IN_FLIGHT = 64;

const KILLS = 3 * rounds(10, runs(10, 2));

/**
 * Between a node's start and the next one's end, ms: so that each is met while it leads, follows and catches
 * up.
 */
const BETWEEN_KILLS_MS = 500;

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.started();
});
afterAll(() => cluster.end());

function client(nodes: readonly number[] = [0, 1, 2], options: Partial<ConnectOptions> = {}): LogClient {
  const endpoints = nodes.map((index) => `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET + index}`);
  const token = readFileSync(join(cluster.dataDirectory, 'token'), 'utf8').trim();
  // Longer than any start of a node on a busy machine.
  return connect({ endpoints, token, underWay: IN_FLIGHT, deadline: 300_000, ...options });
}

test('while each node in turn is killed, every acknowledged append is stored once, and follow yields each once in order, also by key', async () => {
  const log = client();
  const stop = new AbortController();
  const followed: LogEntry[] = [];
  const ofKey: LogEntry[] = [];
  const ofPrefix: LogEntry[] = [];
  const follow = async (into: LogEntry[], keys: KeyOptions = {}): Promise<void> => {
    for await (const entry of client().follow({ from: 1, ...keys, signal: stop.signal })) into.push(entry);
  };
  const following = Promise.all([
    follow(followed),
    follow(ofKey, { key: 'key-1' }),
    follow(ofPrefix, { keyPrefix: 'key-1' }),
  ]);

  const answered = new Map<string, LogEntry>();
  let isKilling = true;
  const adding = Array.from({ length: IN_FLIGHT }, async (_, adder) => {
    for (let count = 0; isKilling; count++) {
      const value = `${adder}-${count}`;
      answered.set(value, await log.append(`key-${adder}`, value));
    }
  });
  const killing = (async () => {
    for (let kills = 0; kills < KILLS; kills++) {
      await cluster.node(kills % 3).kill();
      cluster.start(kills % 3);
      // All serve again before the next is killed: a majority runs at any time.
      await cluster.leader();
      await delay(BETWEEN_KILLS_MS);
    }
  })().finally(() => (isKilling = false));
  await Promise.all([...adding, killing]);

  const stored: LogEntry[] = [];
  for await (const entry of log.scan()) stored.push(entry);
  const withPrefix = stored.filter((entry) => entry.log.key.startsWith('key-1'));
  const withKey = withPrefix.filter((entry) => entry.log.key === 'key-1');
  await cluster.converged();
  while (
    followed.length < stored.length ||
    ofPrefix.length < withPrefix.length ||
    ofKey.length < withKey.length
  )
    await delay(BETWEEN_KILLS_MS);
  stop.abort();
  await following;

  expect(answered.size).toBeGreaterThan(IN_FLIGHT);
  const places = new Map(stored.map((entry) => [entry.log.value.value, entry.index]));
  // None twice, and none that was not asked for.
  expect(places.size).toBe(stored.length);
  expect(stored.length).toBe(answered.size);
  const elsewhere = [...answered].filter(([value, { index }]) => places.get(value) !== index);
  expect(elsewhere).toEqual([]);
  expect(followed.map(({ index }) => index)).toEqual(stored.map((_, at) => at + 1));
  expect(followed.map(({ hash }) => hash)).toEqual(stored.map(({ hash }) => hash));
  expect([ofKey, ofPrefix]).toEqual([withKey, withPrefix]);
  process.stdout.write(`${answered.size} appends over ${KILLS} kills\n`);
});

test.each([0, 1, 2])(
  'at node %i, an append behind 500 conflicts takes a few requests, and appendMany stops at its conflict',
  async (node) => {
    let posts = 0;
    const counting: typeof fetch = (url, init) => {
      if (init?.method === 'POST') posts++;
      return fetch(url, init);
    };
    const log = client([node], { fetch: counting });
    const key = `seat-${node}`;
    const first = log.append(key, 'taken', { ifKeyLast: 0 });
    const others = Promise.allSettled(
      Array.from({ length: 500 }, () => log.append(key, 'taken', { ifKeyLast: 0 })),
    );
    const { index } = await log.append('unrelated', 'x');
    expect((await first).index).toBe(index - 1);
    for (const other of await others)
      expect(other).toMatchObject({ reason: { code: 'CONDITION_FAILED', lastIndex: index - 1 } });
    expect(posts).toBeLessThan(20);
    const many = log.appendMany([
      { key, value: 'taken', ifKeyLast: 0 },
      { key, value: 'later' },
    ]);
    await expect(many).rejects.toMatchObject({ code: 'CONDITION_FAILED', stored: 0 });
    expect((await log.append('unrelated', 'y')).index).toBe(index + 1);
  },
);

test('an append repeated by a new client with the same session is stored once', async () => {
  const token = readFileSync(join(cluster.dataDirectory, 'token'), 'utf8').trim();
  const endpoints = [`http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET}`];
  const before = connect({ endpoints, token, session: 'billing' });
  const saved = { nonce: 17, since: await before.since() };
  const { index } = await before.append('once', 'value', saved);
  const after = connect({ endpoints, token, session: 'billing' });
  expect((await after.append('once', 'value', saved)).index).toBe(index);
  expect(await refusalOf(after.append('once', 'another', saved))).toMatchObject({ code: 'NONCE_REUSED' });
});

test('a trim reaches every node, is idempotent, and is refused beyond the last log', async () => {
  const log = client();
  const { index } = await log.append('trimmed', 'kept');
  const floor = index - 1;
  await expect(log.trim(index + 1)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  for (let asked = 0; asked < 2; asked++) expect(await log.trim(floor)).toEqual({ floor });
  for (const node of [0, 1, 2]) {
    const one = client([node]);
    await until(SERVES_WITHIN_MS, `node ${node} has trimmed`, async () =>
      (await one.info()).floor === floor ? true : undefined,
    );
    await expect(one.get(floor)).rejects.toThrow(TrimmedError);
    await expect(one.entries({ from: 1 })).rejects.toMatchObject({ code: 'TRIMMED', floor });
    expect((await one.get(index))?.log.value.value).toBe('kept');
  }
});

test('appends succeed while a consumer trims each log as soon as it has read it', async () => {
  const log = client();
  const worker = client();
  const stop = new AbortController();
  const { index: before } = await log.append('job', 'first');
  const done: string[] = [];
  const working = (async () => {
    for await (const { index, log: job } of worker.follow({ from: before + 1, signal: stop.signal })) {
      done.push(job.value.value);
      await worker.trim(index);
    }
  })();
  const jobs = Array.from({ length: 16 }, (_, job) => `job ${job}`);
  for (const job of jobs) await log.append('job', job);
  await until(SERVES_WITHIN_MS, 'all is done', () =>
    Promise.resolve(done.length === jobs.length || undefined),
  );
  stop.abort();
  await working;
  expect(done).toEqual(jobs);
});

test('under kill -9 of each node in turn, the appends of one client are stored once and in the order of their calls', async () => {
  const log = client();
  const { index: before } = await log.append('ordered', 'begin');
  const state = { isKilling: true, count: 0 };
  const killing = (async () => {
    // The leader first, since the client prefers it; then any node.
    for (let kill = 0; kill < 3; kill++) {
      const index = kill % 2 === 0 ? ((await log.info()).leader ?? 0) : kill % 3;
      await cluster.node(index).kill();
      cluster.start(index);
      await cluster.leader();
    }
    state.isKilling = false;
  })();
  // One client stays at a single node, which is mostly a follower.
  const [byFollower, all] = [client([1]), log];
  async function* logs() {
    for (let at = 0; state.isKilling; at++) {
      if (at % 50 === 0) await delay(5);
      yield { key: 'many', value: String(at) };
    }
  }
  const many = byFollower.appendMany(logs());
  const appending = Array.from({ length: 200 }, async () => {
    while (state.isKilling) {
      await all.append('ordered', String(state.count++));
      await delay(20);
    }
  });
  const [{ count, last }] = await Promise.all([many, killing, ...appending]);
  const end = Math.max(last?.index ?? 0, (await log.latest('ordered'))?.index ?? 0);
  const next: Record<string, number> = { ordered: 0, many: 0 };
  for await (const { index, log: stored } of log.follow({ from: before + 1 })) {
    const wanted = next[stored.key] ?? NaN;
    if (stored.value.value !== String(wanted))
      throw new Error(`log ${index} is ${stored.value.value}, not ${wanted}`);
    next[stored.key] = wanted + 1;
    if (index === end) break;
  }
  expect(next).toEqual({ ordered: state.count, many: count });
});

test('an append with an old since returns its first index if it was stored, and is stored once if not', async () => {
  const log = client();
  const since = await log.since();
  const first = await log.append('late', 'stored', { idempotencyKey: 'first', since });
  const others = Array.from({ length: REMEMBERED_PUSHES_MAX + 100 }, (_, at) => ({
    key: at % 4 === 0 ? 'late' : 'k',
    value: '',
  }));
  const { last } = await log.appendMany(others);
  const entries = [];
  for (const node of [0, 1, 2]) {
    const one = client([node]);
    const repeats = [
      one.append('late', 'stored', { idempotencyKey: 'first', since }),
      one.append('late', 'new', { idempotencyKey: 'second', since }),
    ];
    entries.push(await Promise.all(repeats));
  }
  expect(entries).toMatchObject([0, 1, 2].map(() => [first, { index: (last?.index ?? 0) + 1 }]));
  expect(await refusalOf(log.append('late', 'another', { idempotencyKey: 'first', since }))).toMatchObject({
    code: 'NONCE_REUSED',
  });
  await log.trim(first.index);
  expect(await log.append('late', 'stored', { idempotencyKey: 'first', since })).toEqual(first);
  expect(await refusalOf(log.append('late', 'new', { idempotencyKey: 'third', since }))).toMatchObject({
    code: 'STALE_NONCE',
  });
});

test('appendMany with one since goes on past the remembered pushes, and a shuffled repeat at a restarted node stores only new rows', async () => {
  const since = await client().since();
  const count = REMEMBERED_PUSHES_MAX + 20_000;
  const row = (at: number) => ({ key: `load-${at % 100}`, value: '', idempotencyKey: `row-${at}` });
  const { last } = await client().appendMany(
    Array.from({ length: count }, (_, at) => row(at)),
    { since },
  );
  const leader = await cluster.leader();
  await leader.kill();
  cluster.start(leader.options.index);
  await cluster.leader();
  // The first 1,000 rows are new, and then each tenth one, up to the last.
  const repeat = Array.from({ length: 11_000 }, (_, at) =>
    row(at < 1000 || at % 10 === 9 ? count + at : (at * 7919) % count),
  );
  const repeated = await client([leader.options.index]).appendMany(repeat, { since });
  expect(repeated).toMatchObject({ count: repeat.length, last: { index: (last?.index ?? 0) + 2000 } });
});

test('a forwarded append that was resent gets its receipt when it is repeated after a trim past its since', async () => {
  const log = client();
  const leader = await cluster.leader();
  const follower = client([(leader.options.index + 1) % 3]);
  const options = { idempotencyKey: 'resent', since: await follower.since() };
  // The follower forwards the append to this leader, and then to the next one.
  leader.signalGroup('SIGSTOP');
  const first = await follower
    .append('resent', 'stored', options)
    .finally(() => leader.signalGroup('SIGCONT'));
  await log.appendMany(Array.from({ length: REMEMBERED_PUSHES_MAX + 100 }, () => ({ key: 'k', value: '' })));
  await follower.trim(first.index);
  expect(await follower.append('resent', 'stored', options)).toEqual(first);
});

test('1,000 live readers of one node each get every log', async () => {
  const log = client();
  const { index } = await log.append('live', 'first');
  const reader = client([1]);
  const readers = Array.from({ length: 1000 }, () => reader.follow({ from: index }));
  const next = async () =>
    new Set((await Promise.all(readers.map((each) => each.next()))).map(({ value }) => value?.index));
  expect(await next()).toEqual(new Set([index]));
  await reader.append('live', 'second');
  expect(await next()).toEqual(new Set([index + 1]));
  await Promise.all(readers.map((each) => each.return()));
});
