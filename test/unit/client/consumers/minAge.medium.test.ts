import { listConsumers, resetConsumer, retryConsumer, skipEvent } from '../../../../src/client';
import { awaited, fail, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();
const DAY = 86_400_000;

const shown = async () => (await awaited(listConsumers(node.log, { name: 'c' }))).consumers[0];
const moveClock = (ms: number) => jest.setSystemTime(Date.now() + ms);

test('each event runs once it is minAgeMs old, and not later for the events before it', async () => {
  const ages: number[] = [];
  await node.start({ minAgeMs: 1500 }, ({ entry }) => ages.push(Date.now() - entry.createdAt));
  for (const events of ['a1 b1', 'a2', 'c1']) {
    await node.append(events);
    await pass(300);
  }
  await pass(1500);
  expect(ages.map((ms) => ms >= 1500 && ms < 1600)).toEqual([true, true, true, true]);
});

test('waiting events cause no writes, are not in memory, and a stop takes no time', async () => {
  await node.appendMany(Array.from({ length: 200 }, (_, at) => ({ key: `k${at}`, value: '' })));
  const instance = await node.start({ minAgeMs: 90 * DAY });
  const last = await node.lastIndex();
  await pass(12_000, 200);
  expect(await node.lastIndex()).toBe(last);
  const stoppedAt = performance.now();
  await instance.stop();
  expect(performance.now() - stoppedAt).toBeLessThan(100);
  expect(await node.record('progress')).toMatchObject({ next: 1, minAgeMs: 90 * DAY });
  expect([instance.runs, instance.errors, (await node.record('progress'))?.['behind']]).toEqual([[], [], {}]);
});

test('an instance that has waited for an event writes nothing while it is idle afterwards', async () => {
  const { runs } = await node.start({ minAgeMs: 200 });
  await node.append('a1');
  await pass(2000, 50);
  const last = await node.lastIndex();
  await pass(12_000, 200);
  expect([runs, await node.lastIndex()]).toEqual([['a1'], last]);
});

test('events with dates in the future all run minAgeMs after the instance knew of them', async () => {
  const instance = await node.start({ minAgeMs: 3000 });
  moveClock(DAY);
  for (const event of ['a1', 'b1', 'c1']) await node.append(event);
  moveClock(-DAY);
  await pass(2800);
  expect(instance.runs).toEqual([]);
  await pass(1200);
  expect(instance.runs).toEqual(['a1', 'b1', 'c1']);
});

test('a deploy that raises minAgeMs also delays a failing key, which uses no slot meanwhile', async () => {
  await node.append('a1 b1');
  moveClock(DAY);
  await node.append('c1 c2');
  await (await node.start({ retryMs: 60_000 }, fail)).stop();
  const attempts: number[] = [];
  const instance = await node.start({ minAgeMs: 2000, concurrency: 1 }, (_, { attempt }) =>
    attempts.push(attempt),
  );
  await awaited(retryConsumer(node.log, 'c'));
  await pass(1000);
  expect(instance.runs.toSorted()).toEqual(['a1', 'b1']);
  await pass(1000);
  expect([instance.runs.slice(2), attempts]).toEqual([
    ['c1', 'c2'],
    [1, 1, 1, 1],
  ]);
});

test('failing keys that are not due after a deploy do not delay the retry of one that is', async () => {
  moveClock(DAY);
  await node.append('a1 b1 c1 d1 e1 f1');
  moveClock(-DAY);
  await node.append('z1');
  moveClock(DAY);
  await (await node.start({ retryMs: 60_000 }, fail)).stop();
  expect((await node.start({ minAgeMs: 60_000, concurrency: 1 })).runs).toEqual(['z1']);
});

test('a skip ends the wait for an event, and handled names an event that is not due', async () => {
  const { consumer, runs } = await node.start({ minAgeMs: DAY });
  const index = await node.append('a1');
  await expect(awaited(consumer.handled(index, { deadline: 200 }))).rejects.toThrow(
    `event ${index} is younger than minAgeMs`,
  );
  await awaited(skipEvent(node.log, 'c', index));
  await awaited(consumer.handled(index, { deadline: 1000 }));
  expect(runs).toEqual([]);
});

test('a batch has only the events that are due, and does not wait for the others', async () => {
  await node.append('a1 b1');
  await pass(500);
  await node.append('a2 b2');
  const { batches } = await node.startBatches({ minAgeMs: 1000 }, () => sleep(1));
  await pass(600);
  expect(batches).toEqual(['a1 b1']);
  await pass(500);
  expect(batches).toEqual(['a1 b1', 'a2 b2']);
});

describe('a node', () => {
  test('counts only due events as waiting, and their age from when they became due', async () => {
    await (await node.start({ minAgeMs: DAY })).stop();
    const index = await node.append('a1 b1');
    moveClock(DAY / 2);
    await node.append('c1');
    expect(await shown()).toMatchObject({ waiting: 0, oldest: null, problems: [] });
    moveClock(DAY / 2 + 60_000);
    const status = await shown();
    expect(status).toMatchObject({ waiting: 2, oldest: { index: index - 1 } });
    expect(Math.floor((status?.oldest?.ageMs ?? 0) / 1000)).toBe(60);
    moveClock(DAY);
    expect(await shown()).toMatchObject({ waiting: 3 });
  });

  test('follows the minAgeMs of each start, and keeps it through a reset', async () => {
    await node.append('a1');
    const waitingWith = async (minAgeMs: number) => {
      const instance = await node.start({ minAgeMs, retryMs: 60_000 }, fail);
      const waiting = (await shown())?.waiting;
      await instance.stop();
      return waiting;
    };
    expect([await waitingWith(DAY), await waitingWith(0), await waitingWith(DAY)]).toEqual([0, 1, 0]);
    await awaited(resetConsumer(node.log, 'c', { from: 1 }));
    expect(await shown()).toMatchObject({ waiting: 0 });
  });

  test('counts an event with a date far in the future as waiting, and none that is just ahead', async () => {
    await (await node.start({ minAgeMs: DAY })).stop();
    for (const aheadMs of [400 * DAY, 60_000]) {
      moveClock(aheadMs);
      await node.append('a1');
      moveClock(-aheadMs);
    }
    expect(await shown()).toMatchObject({ waiting: 1 });
  });

  test('refuses a trim of an event that is not due', async () => {
    await node.start({ minAgeMs: DAY });
    await expect(awaited(node.log.trim(await node.append('a1')))).rejects.toMatchObject({
      code: 'CHANGE_REFUSED',
    });
  });

  test('has the waiting event as the first needed log, also after only records of consumers', async () => {
    await node.start({ minAgeMs: DAY });
    const index = await node.append('a1');
    await pass(10_500, 100);
    expect(await shown()).toMatchObject({ needed: index });
  });

  test('ignores a malformed minAgeMs in the progress', async () => {
    await (await node.start({ minAgeMs: DAY })).stop();
    await node.append('a1');
    await node.change({ progress: { minAgeMs: 'long' } });
    expect(await shown()).toMatchObject({ waiting: 1, fault: null });
  });
});

describe('consume', () => {
  test.each([
    [0.5, 1],
    ['60000', 60_000],
    [Infinity, 2 ** 48],
    [0, undefined],
  ])('saves the minAgeMs %s as %s', async (minAgeMs, saved) => {
    await node.start({ minAgeMs: minAgeMs as number });
    expect([(await node.record('progress'))?.['minAgeMs'], node.warnings]).toEqual([saved, []]);
  });
});
