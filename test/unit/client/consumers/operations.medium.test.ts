import {
  listConsumers,
  removeConsumer,
  resetConsumer,
  retryConsumer,
  skipEvent,
  skipFailingEvents,
  skipTrimmedEvents,
  type LogClient,
} from '../../../../src';
import { TrimmedError } from '../../../../src/shared/requestErrors';
import { RECORD_NUMBER_MAX, SKIPPED_MAX } from '../../../../src/shared/consumers/recordLimits';
import { EventReads } from '../../../../src/consumers/backlog/EventReads';
import { MainReader } from '../../../../src/consumers/backlog/MainReader';
import { stoppedConsumer } from '../../../support/consumers/stoppedConsumer';
import {
  awaited,
  containing,
  fail,
  hang,
  never,
  outcomeOf,
  pass,
  RECORDS,
  sleep,
  TestedNode,
} from './TestedNode';

const node = new TestedNode();
const PATIENT = { retryMs: 300_000 };
const failsAtOnes = ({ value }: { value: string }) => value.endsWith('1') && fail();
const trim = (index: number) => awaited(node.log.trim(index, { force: true }));
const refusal = (code: string, text: string) => ({ code, message: containing(text) });

/** Makes each search for the first events of keys take 200 ms. */
function slowSearches() {
  const find = Reflect.get(EventReads.prototype, 'findFirsts');
  return jest.spyOn(EventReads.prototype, 'findFirsts').mockImplementation(function (
    this: EventReads,
    ...given
  ) {
    return find.apply(this, given).finally(() => sleep(200));
  });
}

test('an operation keeps the earlier requests, and a reset keeps the order', async () => {
  await node.append('a1 a2 a3');
  await (await node.start({ order: 'log' }, fail)).stop();
  for (const index of [1, 2]) await awaited(skipEvent(node.log, 'c', index));
  await trim(1);
  await awaited(skipTrimmedEvents(node.log, 'c'));
  expect(await awaited(retryConsumer(node.log, 'c'))).toEqual({
    failingKeys: 0,
    revived: 0,
    isRunning: false,
  });
  await awaited(skipEvent(node.log, 'c', 3));
  expect(await node.record('control')).toMatchObject({ skipped: [2, 3], skippedTo: 1, retries: 1 });
  await awaited(resetConsumer(node.log, 'c', { from: 2 }));
  expect(await node.record('control')).toMatchObject({ order: 'log' });
});

test('skipFailingEvents writes nothing if no event fails', async () => {
  await node.appendMany(stoppedConsumer('c', 1));
  expect([await awaited(skipFailingEvents(node.log, 'c')), await node.lastIndex()]).toEqual([[], 2]);
});

describe('retryConsumer', () => {
  test('counts once for a call that has begun before it, and fails after it', async () => {
    await node.append('a1');
    const { runs } = await node.start(PATIENT, () => sleep(500).then(fail));
    await awaited(retryConsumer(node.log, 'c'));
    await pass(1500, 50);
    expect(runs).toEqual(['a1', 'a1']);
  });

  test('counts from 1 again after the highest number of a record', async () => {
    await node.appendMany(stoppedConsumer('c', 1));
    await node.change({ control: { retries: RECORD_NUMBER_MAX } });
    await awaited(retryConsumer(node.log, 'c'));
    expect(await node.record('control')).toMatchObject({ retries: 1 });
  });

  test('ends the pauses of failing events once for each call, and no other request does', async () => {
    await node.append('a1');
    const { runs } = await node.start(PATIENT, fail);
    for (const count of [2, 3]) {
      expect(await awaited(retryConsumer(node.log, 'c'))).toEqual({
        failingKeys: 1,
        revived: 0,
        isRunning: true,
      });
      await pass(50);
      await node.change({ control: {} });
      expect(runs).toHaveLength(count);
    }
  });
});

describe('skipEvent', () => {
  test.each(['is due', 'has no instance'])(
    'frees a key that %s, although another retry hangs',
    async (state) => {
      await node.append('a1 b1 b2');
      const start = () =>
        node.start({ retryMs: 1, concurrency: 2 }, (event, context) =>
          event.key === 'a' && context.attempt > 1 ? hang(event, context) : failsAtOnes(event),
        );
      let instance = await start();
      if (state === 'has no instance') await awaited(instance.consumer.stop({ deadline: 1 }));
      await awaited(skipEvent(node.log, 'c', 2));
      if (state === 'has no instance') instance = await start();
      await pass(50);
      expect(instance.runs).toContain('b2');
    },
  );

  test('returns a failing event, whose key then goes on', async () => {
    await node.append('a1 b1 a2 b2');
    const { runs } = await node.start(PATIENT, failsAtOnes);
    expect(await awaited(skipEvent(node.log, 'c', 1))).toMatchObject({ index: 1, log: { key: 'a' } });
    await pass(50);
    expect(runs).toEqual(['a1', 'b1', 'a2']);
  });

  test.each(['key', 'log'] as const)(
    'takes an event that no save has reached, with the order %s',
    async (order) => {
      await (await node.start({ order })).stop();
      const last = await node.append('a1 a2 a3');
      await awaited(skipEvent(node.log, 'c', last - 1));
      await awaited(skipEvent(node.log, 'c', last - 1));
      expect((await node.start({ order })).runs).toEqual(['a1', 'a3']);
    },
  );

  test('keeps the skips of two operators at once, and later drops those that are saved', async () => {
    await node.append('a1 b1 c1');
    await node.start(PATIENT, fail);
    await awaited(Promise.all([1, 2].map((index) => skipEvent(node.newClient().log, 'c', index))));
    expect((await node.record('control'))?.['skipped']).toHaveLength(2);
    await pass(1100, 50);
    await awaited(skipEvent(node.log, 'c', 3));
    expect((await node.record('control'))?.['skipped']).toEqual([3]);
  });

  test('refuses each log that is not the right one, and changes nothing', async () => {
    await node.appendMany(['e/b', 'e/a', 'e/b', 'e/a', 'other'].map((key) => ({ key, value: '' })));
    await awaited(node.log.kv().put('e/pair', ''));
    await (await node.start({ keyPrefix: 'e/' }, ({ key }) => key === 'e/a' && fail())).stop();
    const skip = (index: number) => expect(awaited(skipEvent(node.log, 'c', index))).rejects;
    await skip(1).toMatchObject(refusal('NOT_FOUND', 'needs no log before 2'));
    await skip(3).toMatchObject(refusal('NOT_FOUND', 'it is done'));
    await skip(4).toMatchObject(refusal('CHANGE_REFUSED', 'the failing event 2'));
    for (const index of [5, 6]) await skip(index).toMatchObject(refusal('NOT_FOUND', 'does not handle'));
    await skip(99).toMatchObject(refusal('NOT_FOUND', 'no such log'));
    await trim(2);
    await skip(2).toMatchObject(refusal('TRIMMED', 'skip c --trimmed'));
    expect(await node.record('control')).not.toHaveProperty('skipped');
  });

  test('is refused when the control record has its most skips', async () => {
    await node.append('a1');
    await (await node.start({}, fail)).stop();
    await node.change({ control: { skipped: Array.from({ length: SKIPPED_MAX }, (_, at) => at + 1000) } });
    await expect(awaited(skipEvent(node.log, 'c', 1))).rejects.toMatchObject({ code: 'TOO_LARGE' });
  });
});

test('skipFailingEvents takes the failing events, or only some, and none that still runs', async () => {
  await node.append('a1 b1 c1 d0 a2 b2 c2');
  const { runs } = await node.start(PATIENT, (event) => (event.key === 'd' ? never() : failsAtOnes(event)));
  expect(await awaited(skipFailingEvents(node.log, 'c', { only: [2, 4] }))).toEqual([2]);
  expect(await awaited(skipFailingEvents(node.log, 'c'))).toEqual([1, 3]);
  await pass(50);
  expect(runs.slice(4)).toEqual(['b2', 'a2', 'c2']);
});

describe('skipTrimmedEvents', () => {
  test.each(['key', 'log'] as const)(
    'ends a hanging call, and runs no skipped event, with the order %s',
    async (order) => {
      await node.append('a1 a2 a3');
      const { runs } = await node.start({ order }, ({ value }) => value === 'a1' && never());
      await trim(2);
      await awaited(skipTrimmedEvents(node.log, 'c'));
      await pass(50);
      expect(runs).toEqual(['a1', 'a3']);
    },
  );

  test.each(['pauses', 'has stopped', 'has no instance'])(
    'resumes a key that %s, and repeats no other',
    async (state) => {
      await node.append('a1 c1 a2 b2 a3 b3 a4');
      let instance = await node.start(state === 'pauses' ? PATIENT : { retryMs: 200 }, failsAtOnes);
      if (state === 'has no instance') await instance.stop();
      await trim(3);
      await pass(300, 20);
      instance.runs.length = instance.errors.length = 0;
      expect(await awaited(skipTrimmedEvents(node.log, 'c'))).toEqual({ from: 1, to: 3 });
      expect(await awaited(skipTrimmedEvents(node.log, 'c'))).toBeNull();
      if (state === 'has no instance') instance = await node.start();
      await pass(50);
      await awaited(instance.consumer.handled(await node.append('c2')));
      expect([instance.runs, instance.errors]).toEqual([['a3', 'a4', 'c2'], []]);
    },
  );

  test('finds the next event of a key on a later page, after a put of that key', async () => {
    await node.append('a1');
    const { runs, errors } = await node.start(PATIENT, failsAtOnes);
    await awaited(Promise.all(Array.from({ length: 300 }, () => node.log.kv().put('a', ''))));
    await node.append('a2');
    await trim(1);
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await pass(100);
    expect([runs, errors]).toEqual([['a1', 'a2'], ['down']]);
  });

  test('searches once for each stopped key, although more of its events were trimmed', async () => {
    await node.append('a1 b1');
    const { runs } = await node.start({ retryMs: 200 }, failsAtOnes);
    await trim(2);
    await pass(300, 20);
    await trim((await node.append('a2 a3 b3')) - 2);
    const search = slowSearches();
    runs.length = 0;
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await node.change({ control: {} });
    await pass(300, 20);
    expect([runs.sort(), search.mock.calls.length]).toEqual([['a3', 'b3'], 1]);
  });

  test('waits for another call, if a trim overtakes the search', async () => {
    await node.append('a1 a2 a3');
    const { runs, errors } = await node.start(PATIENT, failsAtOnes);
    await trim(1);
    jest.spyOn(EventReads.prototype, 'findFirsts').mockRejectedValueOnce(new TrimmedError(2, ''));
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await pass(50);
    await trim(2);
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await pass(50);
    expect([runs, errors]).toEqual([['a1', 'a3'], ['down']]);
  });

  test('loses no event that comes while a key is searched', async () => {
    await node.append('a1 b2');
    const { runs } = await node.start(PATIENT, failsAtOnes);
    await trim(1);
    slowSearches();
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await pass(50);
    await node.append('a2');
    await pass(300, 20);
    expect(runs).toEqual(['a1', 'b2', 'a2']);
  });

  test.each(['key', 'log'] as const)('accepts no later trim, with the order %s', async (order) => {
    await node.append('a1 a2 a3');
    await (await node.start({ order }, fail)).stop();
    await trim(1);
    await awaited(skipTrimmedEvents(node.log, 'c'));
    await trim(2);
    const early = await node.start({ order });
    await early.stop();
    expect(early.runs).toEqual([]);
    expect(await awaited(skipTrimmedEvents(node.log, 'c'))).toEqual({ from: 2, to: 2 });
    expect((await node.start({ order })).runs).toEqual(['a3']);
  });
});

describe('resetConsumer', () => {
  test('does not wait for a slow save of the old generation', async () => {
    const { runs, errors } = await node.start();
    node.onSave = () => ((node.onSave = null), never());
    await node.append('a1');
    await pass(50);
    await awaited(resetConsumer(node.log, 'c', { from: 1 }));
    await pass(200);
    expect([runs, errors]).toEqual([['a1', 'a1'], []]);
  });

  test.each([
    ['follow', MainReader],
    ['load', EventReads],
  ] as const)(
    'ends no instance if a %s of the old generation meets a later trim',
    async (read, { prototype }) => {
      (jest.spyOn(prototype, read as never) as jest.SpyInstance).mockImplementationOnce(async () => {
        await sleep(500);
        throw new TrimmedError(1, '');
      });
      await node.append('a1');
      const { runs, done } = await node.start({ order: 'log', retryMs: 1, from: 1 }, failsAtOnes);
      await awaited(resetConsumer(node.log, 'c', { from: 'end' }));
      await node.append('a2');
      await pass(700, 20);
      expect([runs.at(-1), done.outcome]).toEqual(['a2', 'open']);
    },
  );

  test('makes a running instance repeat events and their writes without a pause', async () => {
    await node.append('a1 a2');
    const { runs, done } = await node.start({ keyPrefix: 'a' }, ({ value }, { tx }) =>
      tx.append('out', value),
    );
    expect(await awaited(resetConsumer(node.log, 'c', { from: 2 }))).toEqual({ from: 2 });
    await pass(200);
    expect([runs, done.outcome]).toEqual([['a1', 'a2', 'a2'], 'open']);
    expect(await node.values('out')).toEqual(runs);
  });

  test('drops the failures and skips of the old generation', async () => {
    await node.append('a1 b1');
    await (await node.start({}, fail)).stop();
    await awaited(skipEvent(node.log, 'c', 1));
    await awaited(resetConsumer(node.log, 'c', { from: new Date(0) }));
    expect((await node.start({}, (_, { attempt }) => attempt > 1 && fail())).runs).toEqual(['a1', 'b1']);
    expect(await node.recordKeys()).toEqual(['control', 'lock', 'progress', 'worker']);
  });

  test('lets a consumer without progress start, which no other operation does', async () => {
    await (await node.start()).stop();
    await node.append('a1');
    await awaited(node.log.kv(RECORDS).delete('progress'));
    expect((await node.start()).done.outcome).toMatch('consumers reset c --from');
    await expect(awaited(skipFailingEvents(node.log, 'c'))).rejects.toThrow('consumers reset c --from');
    await awaited(resetConsumer(node.log, 'c', { from: 'end' }));
    await node.append('a2');
    expect((await node.start()).runs).toEqual(['a2']);
  });

  test('refuses a start outside the log, and a control record of a later version', async () => {
    await (await node.start()).stop();
    await trim(2);
    const reset = (from: number) => expect(awaited(resetConsumer(node.log, 'c', { from }))).rejects;
    await reset(2).toMatchObject(refusal('TRIMMED', 'give an index from 3'));
    await reset((await node.lastIndex()) + 2).toMatchObject({ code: 'BAD_ARGUMENT' });
    await node.change({ control: { version: 3 } });
    await reset(3).toMatchObject(refusal('CHANGE_REFUSED', 'upgrade'));
  });
});

describe('removeConsumer', () => {
  test('is refused while an instance runs, and then uses single deletes, the control pair first', async () => {
    await node.append('a1');
    const instance = await node.start({}, fail);
    await expect(awaited(removeConsumer(node.log, 'c'))).rejects.toMatchObject({ code: 'CHANGE_REFUSED' });
    await instance.stop();
    const from = (await node.lastIndex()) + 1;
    expect([
      await awaited(removeConsumer(node.log, 'c')),
      await awaited(removeConsumer(node.log, 'c')),
    ]).toEqual([true, false]);
    const { logs } = await awaited(node.log.entries({ from, keyPrefix: RECORDS }));
    expect(logs.map(({ log, kv, transaction }) => [log.key, kv, transaction])).toEqual(
      ['control', 'progress'].map((key) => [RECORDS + key, 'delete', undefined]),
    );
    expect(await node.eventRecords()).toEqual([]);
  });

  test('keeps the progress of an instance that begins anew while the leader deletes the old one', async () => {
    await (await node.start()).stop();
    const { logApi } = node.mokka;
    const push = logApi.push.bind(logApi);
    jest.spyOn(logApi, 'push').mockImplementation(async (key, value, options) => {
      if (key === `${RECORDS}progress`) await node.startAtOnce().consumer.handled(0);
      return push(key, value, options);
    });
    await awaited(removeConsumer(node.log, 'c'));
    await pass(100);
    expect(await node.recordKeys()).toEqual(['control', 'lock', 'progress', 'worker']);
  });
});

test('a put of the control pair makes a quiet instance save past it, but not past a waiting event', async () => {
  await node.start({ keyPrefix: 'a', order: 'log' }, never);
  const last = await node.append('b1 b2');
  await node.change({ control: {} });
  expect((await node.record('progress'))?.['needed']).toBeGreaterThan(last + 1);
  const second = await node.append('a1 a2');
  await node.change({ control: {} });
  await pass(1100, 50);
  expect(await node.record('progress')).toMatchObject({ needed: second - 1, next: second });
});

test.each<[string, (log: LogClient) => Promise<unknown>]>([
  ['there is no consumer "c"', (log) => retryConsumer(log, 'c')],
  ['there is no consumer "c"', (log) => listConsumers(log, { name: 'c' })],
  ['the name of a consumer', (log) => removeConsumer(log, 'c#')],
  ['must be node.log', () => removeConsumer({} as never, 'c')],
  ['the index for skipEvent', (log) => skipEvent(log, 'c', 1.5)],
  ['only must be a list', (log) => skipFailingEvents(log, 'c', { only: 1 as never })],
  ['not a list', (log) => skipFailingEvents(log, 'c', [1] as never)],
  ['key is not an option', (log) => skipFailingEvents(log, 'c', { key: 'a' } as never)],
  ['given up', (log) => retryConsumer(log, 'c', { signal: AbortSignal.abort(new Error('given up')) })],
  ['from must be', (log) => resetConsumer(log, 'c', {} as never)],
])('a wrong call of an operation is refused with: %s', async (text, call) => {
  await expect(awaited(call(node.log))).rejects.toThrow(text);
});

test('handled at an instance that has not yet seen a reset waits until the events have run again', async () => {
  const last = await node.append('a1');
  const instance = await node.start();
  const { consumer, runs } = instance;
  void outcomeOf(consumer.handled(last + 1000));
  await awaited(consumer.handled(last));
  const late = sleep(1000);
  instance.onRequest = (send) => late.then(send);
  await awaited(resetConsumer(node.log, 'c', { from: 1 }));
  const call = outcomeOf(consumer.handled(last));
  await pass(500);
  expect(call.outcome).toBe('open');
  await pass(1500);
  expect([call.outcome, runs]).toEqual(['resolved', ['a1', 'a1']]);
});

test.each([
  [500, 500],
  [60_000, 1000],
])('after a reset, a call that cleans up for %d ms delays the next one by %d ms', async (cleansMs, ms) => {
  await node.append('a1');
  const { runs } = await node.start({}, (...call) => hang(...call).then(() => sleep(cleansMs)));
  await awaited(resetConsumer(node.log, 'c', { from: 1 }));
  await pass(ms - 50);
  expect(runs).toEqual(['a1']);
  await pass(150);
  expect(runs).toEqual(['a1', 'a1']);
});
