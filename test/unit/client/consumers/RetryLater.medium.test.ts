import {
  listConsumers,
  retryConsumer,
  RetryLater,
  skipEvent,
  type EventHandler,
} from '../../../../src/client';
import { pauseIn } from '../../../../src/client/consumers/RetryLater';
import { awaited, containing, fail, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();
const HOUR = 3_600_000;

const shown = async () => (await awaited(listConsumers(node.log, { name: 'c' }))).consumers[0];

/** A handler that throws at the first call of the event `a1`. */
function oncePausing(error: () => unknown): EventHandler {
  let calls = 0;
  return ({ value }) => {
    if (value === 'a1' && calls++ === 0) throw error();
  };
}

test.each([
  ['500', () => 500, 500],
  ['a Date', () => new Date(Date.now() + 500), 500],
  ['NaN', () => NaN, 1000],
  ['0', () => 0, 1000],
  ['-5', () => -5, 1000],
  ['a past Date', () => new Date(0), 1000],
  ['an invalid Date', () => new Date(NaN), 1000],
])(
  'after RetryLater with %s, the event runs again as attempt 1, and nothing is reported',
  async (_, when, ms) => {
    await node.append('a1');
    const calls: { at: number; attempt: number }[] = [];
    const { errors } = await node.start({}, (_, { attempt }) => {
      if (calls.push({ at: performance.now(), attempt }) === 1) throw new RetryLater(when());
    });
    await pass(1200);
    const pauseMs = (calls[1]?.at ?? 0) - (calls[0]?.at ?? 0);
    expect([calls.map(({ attempt }) => attempt), errors, node.warnings]).toEqual([[1, 1], [], []]);
    expect(pauseMs).toBeGreaterThanOrEqual(ms);
    expect(pauseMs).toBeLessThan(ms + 50);
  },
);

test('a pausing key keeps its order, takes no slot, and counts as neither waiting nor failing', async () => {
  await node.append('a1 a2 b1 c1');
  const { runs } = await node.start(
    { concurrency: 1 },
    oncePausing(() => new RetryLater(1000)),
  );
  expect(runs).toEqual(['a1', 'b1', 'c1']);
  expect(await shown()).toMatchObject({
    waiting: 0,
    failingKeys: 0,
    pausedKeys: 1,
    oldest: null,
    problems: [],
  });
  await pass(1100);
  expect(runs).toEqual(['a1', 'b1', 'c1', 'a1', 'a2']);
});

test('slow keys that keep pausing get only every second turn, so other keys go on', async () => {
  const eventsOf = (value: string) =>
    Array.from({ length: 20 }, (_, at) => ({ key: `${value}${at}`, value }));
  await node.appendMany(eventsOf('limited'));
  const { runs } = await node.start({ concurrency: 1 }, async ({ value }) => {
    await sleep(10);
    if (value === 'limited') throw new RetryLater(10);
  });
  await pass(600);
  await node.appendMany(eventsOf('healthy'));
  await pass(700);
  expect(runs.filter((value) => value === 'healthy')).toHaveLength(20);
});

test('with allKeys, no call starts until the pause ends, and its event goes first', async () => {
  await node.append('a1 b1 c1');
  const { runs } = await node.start(
    { concurrency: 1 },
    oncePausing(() => new RetryLater(1000, { allKeys: true })),
  );
  await pass(800);
  expect(runs).toEqual(['a1']);
  await pass(300);
  expect(runs).toEqual(['a1', 'a1', 'b1', 'c1']);
});

test('with allKeys, the events of an answer that was on its way wait for the pause too', async () => {
  await node.append('a1 b1 c1');
  const instance = node.startAtOnce({ concurrency: 2 }, async ({ value }) => {
    if (value !== 'a1') return;
    await sleep(100);
    throw new RetryLater(HOUR, { allKeys: true });
  });
  const late: string[] = [];
  instance.onRequest = async (send, { done }) => {
    const answer = await send();
    if (done.length > 0) await sleep(200).then(() => late.push(...answer.events.map(({ log }) => log.key)));
    return answer;
  };
  await pass(500);
  expect([late, instance.runs]).toEqual([['c'], ['a1', 'b1']]);
});

test('the writes through tx of a call that throws RetryLater are dropped', async () => {
  await node.append('a1');
  let calls = 0;
  await node.start({ keyPrefix: 'a' }, async (_, { tx }) => {
    await tx.kv().get('read');
    tx.append('result', String(++calls));
    if (calls === 1) throw new RetryLater(50);
  });
  await pass(200);
  expect(await node.values('result')).toEqual(['2']);
});

test('a key that pauses after a conflict does not make a successor read the marks since', async () => {
  await node.append('a1');
  let calls = 0;
  const instance = await node.start({ keyPrefix: 'a' }, async ({ key }, { tx }) => {
    if (key === 'another') return;
    if (++calls > 1) throw new RetryLater(HOUR);
    await tx.kv().get('read');
    await node.log.kv().put('read', '');
    tx.append('result', '');
  });
  const { index } = await awaited(node.log.append('another', ''));
  await pass(1100);
  await instance.stop();
  expect(calls).toBe(2);
  expect((await node.record('progress'))?.['marksFrom']).toBeGreaterThan(index);
});

test('RetryLater between failures keeps the attempt, and frees the slot of retries', async () => {
  await node.append('a1 b1');
  const attempts: number[] = [];
  const { runs, errors } = await node.start({ concurrency: 1, retryMs: [10, 10] }, ({ key }, { attempt }) => {
    if (key === 'a' && attempts.push(attempt) === 2) throw new RetryLater(1000);
    if (attempt < 3) fail();
  });
  await pass(100);
  expect(runs.filter((value) => value === 'b1')).toHaveLength(3);
  await pass(1100);
  expect([attempts, errors.length]).toEqual([[1, 2, 2, 3], 4]);
});

describe.each([false, true])('a pause with allKeys: %s', (allKeys) => {
  const start = async () => {
    await node.append('a1 a2');
    return node.start(
      {},
      oncePausing(() => new RetryLater(HOUR, { allKeys })),
    );
  };

  test('ends at a retry', async () => {
    const { runs } = await start();
    await awaited(retryConsumer(node.log, 'c'));
    await pass(100);
    expect(runs).toEqual(['a1', 'a1', 'a2']);
  });

  test('ends at a skip of its event', async () => {
    const { runs } = await start();
    await awaited(skipEvent(node.log, 'c', 1));
    await pass(100);
    expect(runs).toEqual(['a1', 'a2']);
  });

  test('holds up no stop, and goes on at a new instance', async () => {
    await (await start()).stop();
    expect((await node.start()).runs).toEqual([]);
  });
});

test('a stop during a pause leaves no timer that would keep the process alive', async () => {
  const timersAfter = async (handler?: EventHandler) => {
    await (await node.start({}, handler)).stop();
    await pass(1000);
    return jest.getTimerCount();
  };
  const usual = await timersAfter();
  await node.append('a1');
  expect(await timersAfter(oncePausing(() => new RetryLater(HOUR)))).toBe(usual);
});

test('a retry during a call spares it the pause that it then asks for', async () => {
  await node.append('a1');
  const { runs } = await node.start({}, async () => {
    await sleep(300);
    throw new RetryLater(HOUR);
  });
  await awaited(retryConsumer(node.log, 'c'));
  await pass(1000);
  expect(runs).toEqual(['a1', 'a1']);
});

test('a RetryLater of another copy of the package pauses too', async () => {
  await node.append('a1');
  let Other = RetryLater;
  jest.isolateModules(
    () =>
      ({ RetryLater: Other } = jest.requireActual<{ RetryLater: typeof Other }>('../../../../src/client')),
  );
  const { runs, errors } = await node.start(
    {},
    oncePausing(() => new Other(20)),
  );
  expect([Other === RetryLater, runs, errors]).toEqual([false, ['a1', 'a1'], []]);
});

test('the mark that other releases put on a RetryLater asks for a pause', () => {
  const thrown = { [Symbol.for('mokka-cluster:retry later')]: { when: 20, allKeys: true } };
  expect(pauseIn(thrown)).toEqual({ ms: 20, allKeys: true });
});

test('a thrown value whose fields cannot be read asks for no pause', () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  expect([null, undefined, proxy].map(pauseIn)).toEqual([null, null, null]);
});

test('a RetryLater of the codec pauses, and does not give the event to onInvalid', async () => {
  await node.append('a1');
  const parse = jest.fn().mockRejectedValueOnce(new RetryLater(20)).mockResolvedValue('parsed');
  const onInvalid = jest.fn();
  const { runs } = await node.start({ codec: { parse }, onInvalid });
  expect([runs, onInvalid.mock.calls]).toEqual([['parsed'], []]);
});

test.each([
  [['120'], "RetryLater takes a number of ms, or a Date, not the string '120'"],
  [[null], 'not null'],
  [[1, true], 'takes an object with { allKeys }'],
  [[1, { allkeys: true }], 'write allKeys'],
  [[1, { allKeys: 'no' }], 'allKeys must be true or false'],
])('RetryLater refuses the arguments %j', (given, message) => {
  expect(() => Reflect.construct(RetryLater, given) as unknown).toThrow(
    expect.objectContaining({ code: 'BAD_ARGUMENT', message: containing(message) }) as Error,
  );
});
