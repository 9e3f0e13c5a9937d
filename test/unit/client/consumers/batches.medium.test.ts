import {
  consumeBatches,
  listConsumers,
  resetConsumer,
  retryConsumer,
  RetryLater,
  skipEvent,
  skipTrimmedEvents,
  type BatchContext,
  type BatchHandler,
} from '../../../../src/client';
import { DueTimes } from '../../../../src/consumers/backlog/DueTimes';
import { HAND_OUT_BYTES_MAX } from '../../../../src/shared/consumers/work';
import { upTo } from '../../consumers/backlog/parts';
import { awaited, block, containing, fail, hang, never, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

/** Each event has its own key. Its value is its index, if they are the first logs. */
const appendItems = (count: number) =>
  node.appendMany(upTo(count).map((at) => ({ key: `k${at}`, value: `${at}` })));
const sizesOf = (batches: string[]) => batches.map((batch) => batch.split(' ').length);
const shown = async () => (await awaited(listConsumers(node.log, { name: 'c' }))).consumers[0];
const failsWith =
  (bad: number): BatchHandler =>
  (events) =>
    events.some(({ index }) => index === bad) && fail();

describe('a batch', () => {
  test('has the events that are there, up to maxEvents, and never waits for more', async () => {
    await appendItems(7);
    await awaited(node.log.kv().put('k1', 'a pair'));
    const { batches, consumer } = await node.startBatches({ maxEvents: 3 });
    await node.append('a1');
    expect(batches).toEqual(['1 2 3', '4 5 6', '7', 'a1']);
    await awaited(consumer.handled(await node.lastIndex()));
  });

  test('has all events that came during the one before', async () => {
    const { batches } = await node.startBatches({}, () => sleep(100));
    for (const event of ['a1', 'b1', 'c1']) await node.append(event);
    await pass(200);
    expect(batches).toEqual(['a1', 'b1 c1']);
  });

  test('has at most maxEvents, although more were read during the one before', async () => {
    await appendItems(12);
    const { batches } = await node.startBatches({ maxEvents: 3 }, () => sleep(10));
    expect(sizesOf(batches)).toEqual([3, 3, 3, 3]);
  });

  test('ends at its limit of bytes', async () => {
    const value = 'v'.repeat(HAND_OUT_BYTES_MAX / 4 - 1000);
    const { batches } = await node.startBatches({}, () => sleep(300));
    await node.append('a1');
    await node.appendMany(upTo(6).map(() => ({ key: 'k', value })));
    await pass(1000);
    expect(sizesOf(batches)).toEqual([1, 4, 2]);
  });

  test('gets parsed events, and a context without tx', async () => {
    const { hash: id } = await awaited(node.log.append('k', '{"a":1}'));
    const handler = jest.fn();
    await node.startBatches({ codec: JSON }, handler);
    const identity = await awaited(node.log.clusterIdentity());
    expect(handler.mock.calls).toEqual([
      [
        [
          {
            id,
            key: 'k',
            value: { a: 1 },
            index: 1,
            entry: expect.objectContaining({ index: 1 }) as unknown,
          },
        ],
        { signal: expect.any(AbortSignal) as unknown, attempt: 1, identity, finishedBefore: null },
      ],
    ]);
  });

  test('is done as a whole, even if the handler empties its list and changes its entries', async () => {
    await appendItems(4);
    const { batches } = await node.startBatches({ maxEvents: 2 }, (events) => {
      for (const { entry } of events.splice(0)) Object.assign(entry, { index: 99 });
    });
    expect(batches).toEqual(['1 2', '3 4']);
  });

  test('that hangs lets the reader take only two batches beyond it', async () => {
    await appendItems(100);
    const read = jest.spyOn(DueTimes.prototype, 'msUntilDue');
    await node.startBatches({ maxEvents: 5 }, hang);
    expect(Math.max(...read.mock.calls.map(([{ logNumber }]) => logNumber))).toBe(16);
  });
});

describe('after a batch has failed', () => {
  test('the next has one event, the sizes double, and the error is reported without an event', async () => {
    await appendItems(40);
    const [error, onError] = [new Error('once'), jest.fn()];
    const handler = jest.fn().mockRejectedValueOnce(error);
    const { batches } = await node.startBatches({ maxEvents: 10, onError }, handler);
    expect([sizesOf(batches), batches[1], onError.mock.calls]).toEqual([
      // A batch has no more than the worker has fetched.
      [10, 1, 2, 4, 3, 8, 8, 10, 4],
      '1',
      [[error]],
    ]);
    expect(handler.mock.calls.map(([, { attempt }]: [unknown, BatchContext]) => attempt)).not.toContain(2);
  });

  test('the default warning names the batch', async () => {
    await appendItems(3);
    await node.startBatches({ onError: undefined }, jest.fn().mockRejectedValueOnce(new Error('down')));
    expect(node.warnings).toEqual([containing('a batch of 3 events from log 1 on has failed')]);
  });

  test('the event that fails alone is the failing one, with its pause, a retry and a skip', async () => {
    await appendItems(12);
    const { batches } = await node.startBatches({ retryMs: 60_000 }, failsWith(5));
    expect(batches.splice(0).slice(1)).toEqual(['1', '2 3', '4 5 6 7', '4', '5 6', '5']);
    expect(await shown()).toMatchObject({ waiting: 8, failing: [{ index: 5, attempts: 1 }] });
    await awaited(retryConsumer(node.log, 'c'));
    await pass(100);
    await awaited(skipEvent(node.log, 'c', 5));
    await pass(100);
    expect(batches).toEqual(['5', '6', '7 8', '9 10 11 12']);
  });

  test('a successor tries the failing event alone, with its last attempt', async () => {
    await appendItems(5);
    await (await node.startBatches({ retryMs: 60_000 }, failsWith(1))).stop();
    const attempts: number[] = [];
    const { batches } = await node.startBatches({}, (_, { attempt }) => attempts.push(attempt));
    expect([batches, attempts]).toEqual([
      ['1', '2 3 4 5'],
      [1, 1],
    ]);
  });

  test('by its timeout, its signal is aborted, and the sizes begin at one', async () => {
    await appendItems(3);
    const instance = await node.startBatches(
      { timeoutMs: 20 },
      (events, context) => events.length > 2 && hang(events, context),
    );
    expect([instance.batches, instance.errors]).toEqual([
      ['1 2 3', '1', '2 3'],
      [containing('did not end within 20 ms')],
    ]);
  });
});

test.each([false, true])('RetryLater with allKeys: %s keeps the size of a batch', async (allKeys) => {
  await appendItems(5);
  const handler = jest.fn().mockRejectedValueOnce(new RetryLater(300, { allKeys }));
  const { batches, errors } = await node.startBatches({ maxEvents: 3 }, handler);
  expect(batches).toEqual(['1 2 3']);
  await pass(300);
  expect([batches, errors]).toEqual([['1 2 3', '1 2 3', '4 5'], []]);
});

test('a batch that pauses runs again after a forced trim of its events', async () => {
  await appendItems(2);
  const { batches, done } = await node.startBatches({}, jest.fn().mockRejectedValueOnce(new RetryLater(300)));
  await awaited(node.log.trim(2, { force: true }));
  await pass(300);
  expect([batches, done.outcome]).toEqual([['1 2', '1 2'], 'open']);
});

describe('a handler that blocks for 50 ms for each event', () => {
  const blocking: BatchHandler = (events) => block(50 * events.length);

  test('gets smaller batches before it loses its lock, and that is reported once', async () => {
    await appendItems(180);
    const { batches, errors } = await node.startBatches({ maxEvents: 50 }, blocking);
    await pass(500);
    expect(sizesOf(batches)).toEqual([50, 20, 20, 20, 20, 20, 20, 10]);
    expect(errors).toEqual([containing('during one of 50 events: lower maxEvents to 20')]);
  });

  test('keeps its lock after the batch that has cost it was split', async () => {
    await appendItems(300);
    const { batches, errors } = await node.startBatches({ maxEvents: 30, ttlMs: 1000 }, blocking);
    for (let step = 0; step < 300 && batches.at(-1)?.endsWith('300') !== true; step++) await pass(100, 20);
    expect(batches.at(-1)).toMatch(/300$/);
    expect(errors.filter((error) => error.startsWith('LOCK_LOST'))).toHaveLength(1);
  });
});

describe('batches leave out', () => {
  test.each([1, 2])('the event %d of a hanging batch after its skip, and keep their size', async (index) => {
    await appendItems(5);
    const { batches, errors } = await node.startBatches(
      { maxEvents: 3 },
      jest.fn().mockImplementationOnce(hang),
    );
    await awaited(skipEvent(node.log, 'c', index));
    await pass(100);
    expect([batches, errors]).toEqual([['1 2 3', `${3 - index} 3 4`, '5'], []]);
  });

  test('the events that consume has marked after its last save', async () => {
    await appendItems(4);
    const first = node.startAtOnce({ order: 'log', keyPrefix: 'k' }, async ({ index }, { tx }) => {
      if (index === 3) {
        node.onSave = never;
        first.die();
        await never();
      }
      tx.append('result', '');
    });
    await pass(100);
    await node.crashWith(first);
    expect(await node.record('progress')).toMatchObject({ needed: 1 });
    expect((await node.startBatches({ keyPrefix: 'k' })).batches).toEqual(['3 4']);
  });

  test.each([
    ['at once', JSON],
    ['later', { parse: (text: string) => Promise.resolve(text).then(JSON.parse) }],
  ])('a value that the codec refuses %s, and onInvalid gets it in its turn', async (_, codec) => {
    await node.appendMany(['1', '2', 'x', '4', 'y'].map((value) => ({ key: 'k', value })));
    const calls: unknown[] = [];
    const onInvalid = (_: string, __: unknown, { index }: { index: number }) => calls.push(index);
    const instance = await node.startBatches<unknown>({ codec, onInvalid }, (events) =>
      calls.push(events.map(({ value }) => value)),
    );
    await instance.stop();
    expect([calls, instance.errors]).toEqual([[[1, 2], 3, [4], 5], []]);
    expect(await node.record('progress')).toMatchObject({ behind: {}, finishedBefore: 5 });
  });

  test('no refused value without onInvalid: it is the failing event', async () => {
    await node.appendMany(['1', 'x', '3'].map((value) => ({ key: 'k', value })));
    const { batches } = await node.startBatches({ codec: JSON, retryMs: 60_000 });
    expect([batches, (await shown())?.failing]).toMatchObject([
      ['1'],
      [{ index: 2, error: containing('parse refused') }],
    ]);
  });
});

test('a skip of the refused value that has ended a batch does not abort that batch', async () => {
  await node.appendMany(['1', '2', 'x', '4'].map((value) => ({ key: 'k', value })));
  const { batches, errors } = await node.startBatches({ codec: JSON }, () => sleep(300));
  await awaited(skipEvent(node.log, 'c', 3));
  await pass(600);
  expect([batches, errors]).toEqual([['1 2', '4'], []]);
});

test('a handler gets no batch whose call was aborted while the codec worked', async () => {
  await appendItems(2);
  const onInvalid = jest.fn();
  const codec = { parse: (text: string) => sleep(30).then(() => text) };
  const { batches } = await node.startBatches({ codec, onInvalid, timeoutMs: 50 });
  await pass(200);
  expect([batches, onInvalid.mock.calls]).toEqual([['1', '2'], []]);
});

describe('the saved progress', () => {
  test('is one past the first event of an unfinished batch, so that consume can take over', async () => {
    await node.appendMany(['k1', 'other', 'other', 'k2', 'k3'].map((key) => ({ key, value: key })));
    const first = await node.startBatches({ keyPrefix: 'k' }, hang);
    await awaited(retryConsumer(node.log, 'c'));
    await pass(1100);
    expect([first.batches, await node.record('progress')]).toMatchObject([
      ['k1 k2 k3'],
      { next: 2, behind: { log: 1 } },
    ]);
    await first.crash();
    expect((await node.start({ keyPrefix: 'k', order: 'log' })).runs).toEqual(['k1', 'k2', 'k3']);
  });

  test('has the batch that a stop has waited for, and none after it', async () => {
    await appendItems(5);
    await (await node.startBatches({ maxEvents: 3 }, () => sleep(500))).stop();
    expect((await node.startBatches()).batches).toEqual(['4 5']);
  });

  test('follows other logs while no event comes', async () => {
    await node.startBatches({ keyPrefix: 'k' });
    const index = await node.append('a1 a2');
    await pass(11_000, 200);
    expect((await shown())?.needed).toBeGreaterThan(index);
  });
});

describe('finishedBefore', () => {
  const startNoting = async (handler?: BatchHandler) => {
    const seen: (number | null)[] = [];
    const instance = await node.startBatches(
      { maxEvents: 2, keyPrefix: 'k', retryMs: 60_000 },
      (events, context) => {
        seen.push(context.finishedBefore);
        return handler?.(events, context);
      },
    );
    return { seen, stop: () => instance.stop() };
  };

  test('follows the handler’s last event, and passes no other log and no skipped event', async () => {
    await node.appendMany(['k', 'k', 'other', 'k'].map((key) => ({ key, value: '' })));
    const first = await startNoting(failsWith(4));
    await awaited(skipEvent(node.log, 'c', 4));
    await pass(100);
    await first.stop();
    await node.append('k1');
    expect([first.seen, (await startNoting()).seen]).toEqual([[null, 3], [3]]);
  });

  test.each([
    ['a reset', () => awaited(resetConsumer(node.log, 'c', { from: 'end' }))],
    [
      'an event that consume has done',
      () => node.append('k0').then(async () => (await node.start({ keyPrefix: 'k', order: 'log' })).stop()),
    ],
    ['a malformed record', () => node.change({ progress: { finishedBefore: 'x' } })],
  ])('is null after %s', async (_, change) => {
    await appendItems(1);
    await (await startNoting()).stop();
    await change();
    await node.append('k1');
    expect((await startNoting()).seen).toEqual([null]);
  });
});

test('a forced trim of unread events ends the instance, and a new one goes on after skip --trimmed', async () => {
  await (await node.startBatches()).stop();
  await awaited(node.log.trim(await node.append('a1 a2'), { force: true }));
  await node.append('a3');
  expect((await node.startBatches()).done.outcome).toContain('TRIMMED');
  await awaited(skipTrimmedEvents(node.log, 'c'));
  expect((await node.startBatches()).batches).toEqual(['a3']);
});

test('an event that crashes its batch is found after three crashes, and no other is blamed', async () => {
  await appendItems(60);
  const runs: number[] = [];
  let crashes = 0;
  for (let isDead = true; isDead; crashes += Number(isDead)) {
    let die = (): void => undefined;
    const instance = await node.startBatches({ maxEvents: 20, retryMs: 60_000 }, async (events) => {
      runs.push(...events.map(({ index }) => index));
      await sleep(100);
      if (!events.some(({ index }) => index === 33)) return;
      die();
      await never();
    });
    die = () => instance.die();
    for (let step = 0; step < 40 && !instance.isDead; step++) await pass(100, 20);
    ({ isDead } = instance);
    if (isDead) await instance.crash();
    expect(crashes).toBeLessThanOrEqual(4);
  }
  expect([crashes, (await shown())?.failing]).toMatchObject([3, [{ index: 33, attempts: 1 }]]);
  expect(
    Math.max(...upTo(32).map((index) => runs.filter((each) => each === index).length)),
  ).toBeLessThanOrEqual(5);
});

test.each([
  [{ maxEvents: 0 }, 'maxEvents must be a whole number from 1 to 10000'],
  [{ maxEvents: 10_001 }, 'maxEvents must be a whole number from 1 to 10000'],
  [{ maxEvent: 5 }, 'write maxEvents'],
  [{ concurrency: 4 }, 'one batch of up to maxEvents runs at a time'],
  [{ order: 'key' }, 'keeps the order of the whole log'],
  [{ minAgeMs: -1 }, 'minAgeMs must be a number of ms'],
  [{ codec: {} }, 'codec must have the function parse'],
])('consumeBatches refuses the options %j', (options, message) => {
  expect(() => consumeBatches(node.log, 'c', options as object, fail)).toThrow(
    expect.objectContaining({ code: 'BAD_ARGUMENT', message: containing(message) }) as Error,
  );
});
