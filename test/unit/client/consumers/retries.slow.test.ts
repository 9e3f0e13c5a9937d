import { listConsumers } from '../../../../src/client';
import { pauseMsAfter } from '../../../../src/consumers/keys/Retries';
import { awaited, containing, fail, hang, pass, TestedNode } from './TestedNode';
import { Slowdown } from '../../../../src/consumers/keys/Slowdown';

const node = new TestedNode();

const appendKeys = (count: number, value: string) =>
  node.appendMany(Array.from({ length: count }, (_, at) => ({ key: `${value}${at}`, value })));

describe('after 1,000 failures in a row', () => {
  async function startInOutage(count: number, retryMs = 300_000) {
    const target = { isDown: true, calls: [] as number[] };
    await appendKeys(count, 'good');
    const instance = await node.start({ retryMs: [retryMs, retryMs] }, ({ key }, { attempt }) => {
      target.calls.push(attempt);
      if (target.isDown && key !== 'a') fail();
    });
    while (target.calls.length < 1000) await pass(100);
    await pass(100);
    /** The numbers of new events and of retries in the next two seconds. */
    const measure = async () => {
      target.calls.length = 0;
      await pass(2000, 5);
      const fresh = target.calls.filter((attempt) => attempt === 1).length;
      return [fresh, target.calls.length - fresh].map((calls) => Math.round(calls / 20) * 10);
    };
    return { target, instance, measure };
  }

  test('200 calls start a second: half of them for new events, and ten after a minute', async () => {
    const { instance, measure } = await startInOutage(9000, 500);
    await pass(1000);
    expect(await measure()).toEqual([100, 100]);
    await pass(60_000, 500);
    expect(await measure()).toEqual([10, 190]);
    expect(instance.errors.filter((error) => error !== 'down')).toEqual([
      containing('1000 failures in a row'),
    ]);
    expect((await node.status()).problems).toContainEqual(
      containing('runs slowly after 1000 failures in a row'),
    );
  });

  test('one success ends the slowdown', async () => {
    const { target, instance } = await startInOutage(4000);
    target.isDown = false;
    await pass(1000);
    expect(instance.runs).toHaveLength(4000);
  });

  test('of one customer, an event of another key runs at once', async () => {
    const { instance } = await startInOutage(1200);
    await pass(2500, 5);
    await node.append('a1');
    expect(instance.runs.slice(1199)).toEqual(['good', 'a1']);
  });
});

test('failures with a success among each thousand slow nothing', async () => {
  await node.appendMany(
    Array.from({ length: 3000 }, (_, at) => ({ key: `${at}`, value: at % 900 ? 'bad' : '' })),
  );
  const { runs } = await node.start({ retryMs: 300_000 }, ({ value }) => value === 'bad' && fail());
  await pass(1500);
  expect(runs).toHaveLength(3000);
});

describe('a new worker', () => {
  const PATIENT = { retryMs: 300_000, shared: true };

  test('gets one try of each failing event, which uses no attempt', async () => {
    await appendKeys(100, 'bad');
    const old = await node.start(PATIENT, fail);
    const attempts = new Set();
    const { runs } = await node.start(PATIENT, (_, { attempt }) => (attempts.add(attempt), fail()));
    await pass(2000);
    expect([old.runs.length, runs.length, [...attempts]]).toEqual([100, 100, [1]]);
    expect((await node.status()).failing?.filter((each) => each.attempts !== 1)).toEqual([]);
  });

  test('within a minute of the last one waits for that, also if none has run meanwhile', async () => {
    await node.append('a1');
    for (let deploy = 0; deploy < 2; deploy++) await (await node.start(PATIENT, fail)).stop();
    await pass(1000);
    const { runs } = await node.start(PATIENT);
    await pass(58_000, 200);
    expect(runs).toEqual([]);
    await pass(1500);
    expect(runs).toEqual(['a1']);
  });

  test('shows the error of its own try', async () => {
    await node.append('a1');
    await (await node.start(PATIENT, fail)).stop();
    await node.start(PATIENT, () => Promise.reject(new Error('new bug')));
    await pass(1100);
    expect((await node.status()).failing).toMatchObject([{ attempts: 1, error: 'Error: new bug' }]);
  });

  test('that finds no failing event does not delay the tries of the next one', async () => {
    const first = await node.start(PATIENT, fail);
    await node.append('a1');
    await first.stop();
    expect((await node.start(PATIENT)).runs).toEqual(['a1']);
  });

  test('with shorter pauses shortens the saved ones', async () => {
    await node.append('a1');
    await (await node.start(PATIENT, fail)).stop();
    const { runs } = await node.start({ retryMs: 1000 }, fail);
    await pass(1200);
    expect(runs).toEqual(['a1', 'a1']);
  });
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
    jest.spyOn(Slowdown.prototype, 'failed').mockReturnValue(false);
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
