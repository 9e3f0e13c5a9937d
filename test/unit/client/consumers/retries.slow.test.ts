import { listConsumers, retryConsumer } from '../../../../src/client';
import { pauseMsAfter } from '../../../../src/consumers/keys/Retries';
import { awaited, fail, hang, pass, RECORDS, TestedNode } from './TestedNode';

const node = new TestedNode();

const appendKeys = (count: number, value: string) =>
  node.appendMany(Array.from({ length: count }, (_, at) => ({ key: `${value}${at}`, value })));

describe('at 1,000 failing keys', () => {
  async function startInOutage(permanent = 0) {
    const target = { state: 'down', calls: [] as { key: string; attempt: number }[], done: 0 };
    if (permanent > 0) await appendKeys(permanent, 'bad');
    await appendKeys(1100 - permanent, 'good');
    await node.start({ retryMs: 300_000, timeoutMs: 20_000 }, (event, context) => {
      target.calls.push({ key: event.key, attempt: context.attempt });
      if (target.state === 'hangs') return hang(event, context);
      if (target.state === 'down' || event.value === 'bad') fail();
      if (target.state === 'up once') target.state = 'down';
      return target.done++;
    });
    await pass(1500);
    target.calls.length = 0;
    return target;
  }

  test('another key is probed every 2 s, with its last attempt and without a write', async () => {
    const { calls } = await startInOutage();
    const last = await node.lastIndex();
    await pass(20_000);
    expect(calls.map(({ attempt }) => attempt)).toEqual(Array(10).fill(1));
    expect([new Set(calls.map(({ key }) => key)).size, await node.lastIndex()]).toEqual([10, last]);
  });

  test.each([
    ['down', 0, 10_000],
    ['down', 400, 10_000],
    ['hangs', 0, 30_000],
  ])('a target that was %s, and refuses %d keys, gets all others within %d ms', async (state, bad, ms) => {
    const target = await startInOutage(bad);
    target.state = state;
    await pass(30_000, 200);
    target.state = 'up';
    for (let left = ms; left > 0 && target.done < 1100 - bad; left -= 100) await pass(100, 10);
    expect([target.done, target.calls.filter(({ attempt }) => attempt > 1)]).toEqual([1100 - bad, []]);
  });

  test('one lucky probe does not flood a target that is down', async () => {
    const target = await startInOutage();
    target.state = 'up once';
    await pass(6000);
    expect(target.done).toBe(1);
    expect(target.calls.length).toBeLessThan(60);
  });

  test('a probed key keeps the end of its pause', async () => {
    const { calls } = await startInOutage();
    await pass(290_000, 1000);
    const key = calls.at(-1)?.key;
    await pass(45_000);
    expect(calls).toContainEqual({ key, attempt: 2 });
  });
});

test('below the limit of failing keys, no key is probed', async () => {
  await appendKeys(999, 'bad');
  const { runs } = await node.start({ retryMs: 300_000 }, fail);
  await pass(6000);
  expect(runs).toHaveLength(999);
});

describe('the retries that are due', () => {
  test.each([7000, 30_000])('put a key’s first one before 100 that have hung for %d ms', async (ms) => {
    await appendKeys(100, 'dead');
    const times: number[] = [];
    await node.start({ timeoutMs: 600, retryMs: [10, 3000] }, (event, context) =>
      event.value === 'dead' ? hang(event, context) : times.push(performance.now()) === 1 && fail(),
    );
    await pass(ms);
    await node.append('a1');
    await pass(2500);
    expect(Number(times[1]) - Number(times[0])).toBeLessThan(800);
  });

  test('starve no key with many attempts', async () => {
    await node.append('a1');
    const { runs } = await node.start(
      { timeoutMs: 100, retryMs: [1, 1], concurrency: 2 },
      (event, context) => (event.key === 'a' ? fail() : hang(event, context)),
    );
    await pass(1000);
    await appendKeys(5, 'dead');
    await pass(1000);
    runs.length = 0;
    await pass(2000);
    expect(runs).toContain('a1');
  });
});

test.each([
  [1, 1000, 1100],
  [4, 8000, 8800],
  [2000, 272_000, 300_000],
])('the pauses after attempt %d are spread from %d to %d ms', (attempts, shortest, longest) => {
  const pauses = Array.from({ length: 200 }, () => pauseMsAfter(attempts, [1000, 300_000]));
  expect(pauses.filter((ms) => ms < shortest || ms > longest)).toEqual([]);
  expect(Math.max(...pauses) - Math.min(...pauses)).toBeGreaterThan(0.9 * (longest - shortest));
});

describe('with 500 failing keys', () => {
  const saves = async () => (await node.values(`${RECORDS}progress`)).length;
  const status = async () => (await awaited(listConsumers(node.log))).consumers[0];

  async function start() {
    await appendKeys(500, 'bad');
    const instance = await node.start({ retryMs: 300_000 }, ({ value }) => value === 'bad' && fail());
    await pass(3000);
    return instance;
  }

  test('one event a second writes less than a tenth of a progress for each', async () => {
    await start();
    const written = async () => (await node.values(RECORDS)).join('').length;
    const before = await written();
    for (let second = 0; second < 60; second++) {
      await node.append('a1');
      await pass(1000, 50);
    }
    expect((await written()) - before).toBeLessThan(6 * JSON.stringify(await node.record('progress')).length);
  });

  test('a crash repeats no event that only a mark has saved', async () => {
    const instance = await start();
    const before = await saves();
    await node.append('a1 a2 c1');
    await pass(1100);
    expect(await saves()).toBe(before);
    await node.crashWith(instance);
    await node.append('a3');
    const { runs } = await node.start();
    await pass(1000);
    expect(runs.filter((value) => value !== 'bad')).toEqual(['a3']);
  });

  test.each<[string, number, (instance: Awaited<ReturnType<typeof start>>) => Promise<unknown>]>([
    ['within 30 s', 500, () => pass(28_000)],
    ['at a stop', 500, (instance) => instance.stop()],
    ['at a put of the control pair', 500, () => awaited(retryConsumer(node.log, 'c'))],
    ['when another key fails', 501, () => node.appendMany([{ key: 'x', value: 'bad' }])],
  ])('the nodes learn of a marked event %s', async (_, waiting, act) => {
    const instance = await start();
    await node.append('a1');
    await pass(100);
    await act(instance);
    await pass(1500);
    expect(await status()).toMatchObject({ waiting, failingKeys: waiting });
  });

  test('logs that are no events cause one save in 30 s', async () => {
    await start();
    const before = await saves();
    for (let put = 0; put < 10; put++) {
      await awaited(node.log.kv().put('x', ''));
      await pass(5000, 200);
    }
    expect(await saves()).toBe(before + 1);
  });
});

describe('100 keys that have failed 16 times with long errors', () => {
  const storedAttempts = async () => {
    const { consumers } = await awaited(listConsumers(node.log, { name: 'c' }));
    return consumers[0]?.failing?.map(({ attempts }) => attempts);
  };

  test.each<[string, (instance: { stop(deadline: number): Promise<void> }) => Promise<unknown>]>([
    ['at a stop', (instance) => instance.stop(0)],
    ['at a put of the control pair', () => node.change({ control: {} }).then(() => pass(1500))],
    ['within 15 minutes', () => pass(900_000, 1000)],
  ])('have fewer stored attempts, which catch up %s', async (_, act) => {
    await appendKeys(100, 'bad');
    const instance = await node.start(
      { concurrency: 200, retryMs: [1000, 1000], timeoutMs: Infinity },
      (event, context) => {
        if (context.attempt <= 16) throw new Error('語'.repeat(1000));
        return hang(event, context);
      },
    );
    while (instance.runs.length < 1700) await pass(1000, 50);
    await pass(2000, 50);
    expect(await storedAttempts()).not.toEqual(Array(100).fill(16));
    await act(instance);
    expect(await storedAttempts()).toEqual(Array(100).fill(16));
  });
});
