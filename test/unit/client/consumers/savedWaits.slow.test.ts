import {
  pauseConsumer,
  removeConsumer,
  resetConsumer,
  resumeConsumer,
  retryConsumer,
  RetryLater,
  skipEvent,
  skipFailingEvents,
  type EventHandler,
} from '../../../../src/client';
import { SKIPPED_MAX } from '../../../../src/shared/consumers/recordLimits';
import { awaited, containing, fail, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

const DAY = 86_400_000;

/** Runs an event whose value is a time only from then on. */
const calendar: EventHandler = ({ value }) => {
  if (Number(value) > Date.now()) throw new RetryLater(new Date(Number(value)));
};

const schedule = (count: number, inMs: number) =>
  node.appendMany(
    Array.from({ length: count }, (_, at) => ({ key: `job/${at}`, value: `${Date.now() + inMs}` })),
  );

/** Starts an instance, and waits until all jobs have had their first calls, and are saved. */
async function startWith(count: number, inMs = DAY) {
  await schedule(count, inMs);
  const instance = await node.start({}, calendar);
  while (instance.runs.length < count) await pass(100);
  await pass(1100);
  return instance;
}

describe('with 12,000 jobs for later', () => {
  test('a job for now runs at once, and its save is small', async () => {
    const { runs, errors } = await startWith(12_000);
    const before = await node.lastIndex();
    await node.append('a1');
    expect([runs.slice(12_000), errors]).toEqual([['a1'], []]);
    await pass(1100);
    expect((await node.lastIndex()) - before).toBe(2);
    expect(JSON.stringify(await node.record('progress')).length).toBeLessThan(300);
    const { paused = [], ...status } = await node.status();
    expect(status).toMatchObject({ pausedKeys: 12_000, waiting: 0, needed: 1, problems: [] });
    const next = await node.status({ after: 11_500 });
    expect([paused.length, paused.at(-1)?.index, next.paused?.length]).toEqual([1000, 1000, 500]);
  });

  test('a new leader repeats none, and runs each once at its time', async () => {
    const { runs } = await startWith(12_000, 30_000);
    await node.beginEpoch();
    await node.append('a1');
    await pass(1000);
    expect(runs.slice(12_000)).toEqual(['a1']);
    await pass(25_000, 500);
    for (let ms = 0; ms < 20_000 && runs.length < 24_001; ms += 100) await pass(100);
    await pass(1100);
    expect([runs.length, await node.eventRecords()]).toEqual([24_001, []]);
  });
});

describe('a job for later', () => {
  test('outlasts a deploy and a change of the leader, and runs within a second of its time', async () => {
    const time = Date.now() + 20_000;
    await (await startWith(1, 20_000)).stop();
    const times: number[] = [];
    await node.start({}, () => times.push(Date.now()));
    await node.beginEpoch();
    expect((await node.status()).paused).toMatchObject([{ index: 1, key: 'job/0', allKeys: false }]);
    await pass(20_000);
    expect(times.map((at) => Math.floor((at - time) / 1000))).toEqual([0]);
  });

  test('runs when the clock is set to its time', async () => {
    const { runs } = await startWith(1);
    jest.setSystemTime(Date.now() + DAY);
    await pass(1000);
    expect(runs.length).toBeGreaterThan(1);
  });

  test('keeps the later events of its key waiting, also at a new leader', async () => {
    const { runs } = await startWith(1, 5000);
    await node.appendMany([{ key: 'job/0', value: 'second' }]);
    await pass(1100);
    await node.beginEpoch();
    await node.appendMany([{ key: 'job/0', value: 'third' }]);
    expect(runs).toHaveLength(1);
    await pass(5000);
    expect([runs.slice(2), await node.eventRecords()]).toEqual([['second', 'third'], []]);
  });

  test('counts as waiting from its time on, if no instance runs', async () => {
    await (await startWith(1, 60_000)).stop();
    expect(await node.status()).toMatchObject({ waiting: 0, problems: [] });
    jest.setSystemTime(Date.now() + 70_000);
    const status = await node.status();
    expect(status).toMatchObject({ waiting: 1, pausedKeys: 0, problems: [containing('does not run')] });
    expect(status.oldest?.ageMs).toBeLessThan(15_000);
  });

  test('lets any number of later jobs be cancelled, although it holds the progress back', async () => {
    await startWith(50);
    for (const index of [2, 3, 4]) {
      await awaited(skipEvent(node.log, 'c', index));
      await pass(1100);
    }
    expect([await node.record('control'), await node.status()]).toMatchObject([
      { skipped: [4] },
      { pausedKeys: 47 },
    ]);
    await expect(awaited(skipEvent(node.log, 'c', 2))).rejects.toThrow('it is done');
  });

  test('is called after a retry, also if the leader changes first', async () => {
    const { runs } = await startWith(40);
    await awaited(pauseConsumer(node.log, 'c'));
    await awaited(retryConsumer(node.log, 'c'));
    await pass(1100);
    await node.beginEpoch();
    await awaited(resumeConsumer(node.log, 'c'));
    await pass(1000);
    expect(runs).toHaveLength(80);
  });

  test.each([
    ['reset', () => resetConsumer(node.log, 'c', { from: 'end' })],
    ['remove', () => removeConsumer(node.log, 'c')],
  ])('loses its record after a %s, and those of other consumers stay', async (_, change) => {
    const other = await node.start({ name: 'c2', keyPrefix: 'job/7' }, calendar);
    await (await startWith(600)).stop();
    await awaited<unknown>(change());
    await pass(1000);
    expect(await node.eventRecords()).toHaveLength(other.runs.length);
  });
});

describe('a pause of all keys', () => {
  const pauseAll = (ms: number) => () => Promise.reject(new RetryLater(ms, { allKeys: true }));

  test('lets no call start through three deploys', async () => {
    await node.append('a1');
    await (await node.start({}, pauseAll(60_000))).stop();
    await node.append('b1 c1');
    for (let deploy = 0; deploy < 2; deploy++) {
      const instance = await node.start();
      await instance.stop();
      expect(instance.runs).toEqual([]);
    }
    const { runs } = await node.start({ concurrency: 1 });
    await pass(58_000, 200);
    expect(runs).toEqual([]);
    await pass(2500);
    expect(runs.toSorted()).toEqual(['a1', 'b1', 'c1']);
  });

  test.each([
    [3_500_000, []],
    [57 * 365 * DAY, [containing('pauses all keys until')]],
  ])('for %d ms is shown with its end, and has the problems %j', async (ms, problems) => {
    await node.append('a1');
    await node.start({}, pauseAll(ms));
    await pass(1100);
    const status = await node.status();
    expect(status).toMatchObject({ paused: [{ allKeys: true, until: status.allKeysUntil }], problems });
    expect(Math.abs(Number(status.allKeysUntil) - Date.now() - ms)).toBeLessThan(2000);
  });
});

describe('the version of the progress', () => {
  test.each([
    [32, 1],
    [33, 2],
  ])('with %d failing keys is %d, and a new leader knows them all', async (count, version) => {
    await schedule(count, 0);
    const { runs } = await node.start({ retryMs: 5000 }, fail);
    await pass(1100);
    await node.beginEpoch();
    await pass(1100);
    expect([await node.record('progress'), await node.status(), runs.length]).toMatchObject([
      { version },
      { failingKeys: count, waiting: count },
      count,
    ]);
    await pass(4000);
    expect(runs).toHaveLength(2 * count);
  });

  test('is 1 after an instance of 0.8.0 has finished a failing event, whose record then does not count', async () => {
    await node.append('a1');
    await (await node.start({}, fail)).stop();
    await node.change({ progress: { behind: {}, needed: 2 } });
    expect(await node.status()).toMatchObject({ failingKeys: 0 });
    const { runs } = await node.start();
    await pass(2000);
    expect([runs, await node.eventRecords()]).toEqual([[], []]);
  });
});

test('over 10,000 failing events have short errors, and take two skips', async () => {
  const count = SKIPPED_MAX + 3000;
  await node.appendMany(
    Array.from({ length: count }, (_, at) => ({ key: `${at}`, value: at % 500 ? 'bad' : '' })),
  );
  const { runs } = await node.start({ retryMs: 300_000, onError: () => 0 }, ({ value }) => {
    if (value === 'bad') throw new Error('x'.repeat(500));
  });
  while (runs.length < count) await pass(100);
  await pass(1100);
  const errors = [await node.status(), await node.status({ after: count - 1 })].map(
    ({ failing }) => failing?.[0]?.error,
  );
  expect(errors.map((error) => error?.length)).toEqual([507, 100]);
  for (const skipped of [SKIPPED_MAX, count - count / 500 - SKIPPED_MAX]) {
    expect(await awaited(skipFailingEvents(node.log, 'c'))).toHaveLength(skipped);
    await pass(4000, 5);
  }
  expect([runs.length, await node.eventRecords()]).toEqual([count, []]);
});

describe('a paused consumer', () => {
  test('finishes its calls, and starts none through a deploy, a new leader and a reset', async () => {
    await node.append('a1 a2 b1');
    const first = await node.start({ concurrency: 1 }, () => sleep(500));
    const { pausedAt } = await awaited(pauseConsumer(node.log, 'c'));
    await pass(2000);
    expect([first.runs, await node.status()]).toMatchObject([['a1'], { pausedAt, waiting: 2 }]);
    await first.stop();
    const { runs } = await node.start();
    await node.beginEpoch();
    await awaited(resetConsumer(node.log, 'c', { from: 2 }));
    await pass(400_000, 1000);
    expect(await awaited(pauseConsumer(node.log, 'c'))).toEqual({ pausedAt });
    expect([runs, await node.status(), await node.record('control')]).toMatchObject([
      [],
      { problems: [] },
      { version: 2 },
    ]);
    expect(await awaited(resumeConsumer(node.log, 'c'))).toEqual({ wasPaused: true });
    await pass(100);
    expect([runs.toSorted(), await node.record('control')]).toMatchObject([['a2', 'b1'], { version: 1 }]);
    expect(await awaited(resumeConsumer(node.log, 'c'))).toEqual({ wasPaused: false });
  });

  test('gives back the events that it has fetched ahead', async () => {
    await schedule(3000, 0);
    const { runs } = await node.start({}, () => sleep(5));
    await awaited(pauseConsumer(node.log, 'c'));
    await pass(50);
    const { length } = runs;
    await pass(1000);
    expect([runs.length, length < 3000]).toEqual([length, true]);
  });

  test('that does not exist is refused', async () => {
    await expect(awaited(pauseConsumer(node.log, 'c'))).rejects.toMatchObject({ code: 'NOT_FOUND' });
  });
});

test('an event with a date in the future waits for minAgeMs only once, and is reported meanwhile', async () => {
  jest.setSystemTime(Date.now() + 365 * DAY);
  await node.append('a1');
  jest.setSystemTime(Date.now() - 365 * DAY);
  await node.append('b1');
  for (let deploy = 0; deploy < 2; deploy++) {
    const instance = await node.start({ minAgeMs: 30_000 });
    await pass(12_000, 200);
    expect([instance.runs, (await node.status()).problems]).toEqual([
      [],
      [containing('date is in the future')],
    ]);
    await instance.stop();
  }
  const { runs } = await node.start({ minAgeMs: 30_000 });
  await pass(7000, 200);
  expect(runs).toEqual(['a1', 'b1']);
});
