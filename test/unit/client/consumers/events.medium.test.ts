import { inspect } from 'node:util';
import { Backlog } from '../../../../src/consumers/backlog/Backlog';
import { EventReads } from '../../../../src/consumers/backlog/EventReads';
import { awaited, containing, fail, never, pass, RECORDS, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();
const ofKeys = (count: number, prefix = 'k') =>
  Array.from({ length: count }, (_, n) => ({ key: `${prefix}${n}`, value: `${prefix}${n}` }));

describe('a handler', () => {
  test('gets the plain appends under its prefix, with their whole keys and parsed values', async () => {
    const handler = jest.fn();
    await awaited(node.log.kv().put('order/1', '1'));
    await node.append('other');
    const entry = await awaited(node.log.append('order/1', '{"n":2}'));
    await node.start({ keyPrefix: 'order/', codec: JSON }, (event) => handler(event));
    expect(handler.mock.calls).toEqual([
      [{ id: entry.hash, key: 'order/1', value: { n: 2 }, index: 3, entry }],
    ]);
  });

  test('without a prefix gets no key under _mokka/', async () => {
    await node.appendMany([
      { key: '_mokka/x', value: 'own' },
      { key: '_mokka', value: 'event' },
    ]);
    expect((await node.start()).runs).toEqual(['event']);
  });

  test.each([
    [undefined, 16],
    [3, 3],
  ])('with the concurrency %s runs for %d keys at once', async (concurrency, count) => {
    await node.appendMany(ofKeys(50).flatMap((log) => [log, log]));
    const { runs } = await node.start({ concurrency }, never);
    expect(runs).toEqual(ofKeys(count).map(({ value }) => value));
  });

  test('with the order log holds up all events while one fails, also at a new instance', async () => {
    await node.append('a1 b1 c1 a2');
    const old = await node.start({ order: 'log' }, ({ value }) => value === 'b1' && fail());
    await pass(1000);
    await old.stop();
    const { runs } = await node.start({ order: 'log' });
    expect([old.runs, runs]).toEqual([
      ['a1', 'b1', 'b1'],
      ['b1', 'c1', 'a2'],
    ]);
  });

  test('that exceeds timeoutMs fails, frees its slot, and has its signal aborted', async () => {
    await node.append('a1 b1');
    const signals: AbortSignal[] = [];
    const { runs, errors } = await node.start({ concurrency: 1, timeoutMs: 500 }, ({ key }, { signal }) => {
      signals.push(signal);
      return key === 'a' && never();
    });
    expect(runs).toEqual(['a1']);
    await pass(1200);
    expect([runs, signals.map(({ aborted }) => aborted)]).toEqual([
      ['a1', 'b1'],
      [true, false],
    ]);
    expect(errors).toEqual([containing('BUSY the handler did not end within 500 ms')]);
  });

  test('has a context that can be copied, and prints nothing of the client', async () => {
    await node.append('a1');
    const copies: object[] = [];
    await node.start({}, (_, context) => copies.push({ ...context }));
    expect(copies).toMatchObject([{ attempt: 1, signal: { aborted: false } }]);
    expect(inspect(copies, { depth: null })).not.toContain('_mokka');
  });

  test('is not called if its codec ends after timeoutMs', async () => {
    await node.append('a1');
    const { runs, errors } = await node.start({
      timeoutMs: 100,
      codec: { parse: (text) => sleep(200).then(() => text) },
    });
    await pass(300);
    expect([runs, errors]).toEqual([[], [containing('did not end within')]]);
  });

  test('that changes its entry does no harm', async () => {
    await node.append('a1 a2');
    const { runs, done } = await node.start({}, ({ entry }) => Object.assign(entry.log, { value: null }));
    expect([runs, done.outcome]).toEqual([['a1', 'a2'], 'open']);
  });

  test('that returns because its signal has aborted has not done its event', async () => {
    await node.append('a1');
    const { runs } = await node.start(
      { timeoutMs: 100 },
      (_, { signal }) => new Promise((end) => (signal.onabort = end)),
    );
    await pass(1200);
    expect(runs).toEqual(['a1', 'a1']);
  });

  test.each(['at once', 'after a get'])(
    'that blocks the process %s gives way before the next one',
    async (when) => {
      await node.appendMany(ofKeys(3));
      const [now, steps] = [performance.now.bind(performance), [] as string[]];
      node.startAtOnce({}, async ({ key }, { tx }) => {
        if (when === 'after a get') await tx.kv().get(key);
        const blockedMs = 20 * steps.push('handler');
        jest.spyOn(performance, 'now').mockImplementation(() => now() + blockedMs);
        setTimeout(() => steps.push('turn'), 0);
      });
      await pass(200, 1);
      expect(steps.join(' ')).toBe('handler turn handler turn handler turn');
    },
  );
});

describe('a failing event', () => {
  test('holds up only its own key, until the handler returns', async () => {
    await node.append('a1 a2 b1');
    const { runs, errors } = await node.start(
      {},
      ({ value }, { attempt }) => value === 'a1' && attempt < 3 && fail(),
    );
    await node.append('a3 b2');
    await pass(3500);
    expect([runs.join(' '), errors]).toEqual(['a1 b1 b2 a1 a1 a2 a3', ['down', 'down']]);
  });

  test.each([
    [undefined, [1, 2, 4, 8]],
    [2000, [2, 4, 8]],
    [[2000, 5000] as const, [2, 4, 5, 5]],
  ])('with retryMs %j pauses for %j seconds', async (retryMs, pauses) => {
    await node.append('a1');
    const times: number[] = [];
    await node.start({ retryMs }, () => times.push(performance.now()) && fail());
    await pass(17_000);
    // A pause differs by up to a tenth at random, and the clock moves in steps.
    const offsets = times.slice(1).map((at, n) => (at - (times[n] ?? 0)) / 1000 / (pauses[n] ?? NaN) - 1);
    expect(offsets.map((offset) => Math.abs(offset) < 0.2)).toEqual(pauses.map(() => true));
  });

  test('runs at once at a new instance, which uses no attempt, and deletes its record', async () => {
    await node.append('a1 b1 a2');
    const old = await node.start({}, ({ key }) => key === 'a' && fail());
    await pass(2500);
    expect((await node.status()).failing).toEqual([
      { index: 1, key: 'a', attempts: 2, error: 'Error: down' },
    ]);
    await old.stop();
    const seen: string[] = [];
    await node.start({}, ({ value }, { attempt }) => seen.push(`${value} ${attempt}`));
    expect(seen).toEqual(['a1 2', 'a2 1']);
    await pass(1100);
    expect(await node.eventRecords()).toEqual([]);
  });

  test('goes to onError with its error and its attempt', async () => {
    const [entry, onError] = [await awaited(node.log.append('a', '')), jest.fn()];
    await node.start({ onError }, fail);
    expect(onError.mock.calls).toEqual([
      [new Error('down'), { id: entry.hash, key: 'a', index: 1, entry, attempt: 1, isDead: false }],
    ]);
  });

  test.each([
    [4, 2],
    [5, 3],
  ])('leaves other events their share of %d slots, when %d retries hang', async (concurrency, hanging) => {
    await node.appendMany(ofKeys(10));
    const { runs } = await node.start(
      { concurrency },
      ({ key }, { attempt }) => key === 'a' || (attempt === 1 ? fail() : never()),
    );
    await pass(1500);
    await node.append('a1');
    expect(runs.slice(10)).toEqual([...ofKeys(hanging).map(() => containing('k')), 'a1']);
  });

  test('is saved with the longest name and key, and an error of any size', async () => {
    const name = '€'.repeat(256);
    await node.appendMany(ofKeys(300).map(({ key }) => ({ key: key.padEnd(1024, '.'), value: '' })));
    const error = new Error('\0\ud800'.repeat(100_000));
    const instance = await node.start({ name, retryMs: 60_000, onError: () => 0 }, () =>
      Promise.reject(error),
    );
    await pass(1500);
    expect([(await node.status({ name })).failing?.length, instance.done.outcome]).toEqual([300, 'open']);
  });
});

describe('a value that the codec refuses', () => {
  beforeEach(() =>
    node.appendMany([
      { key: 'a', value: '{' },
      { key: 'a', value: '2' },
    ]),
  );

  test('fails without onInvalid', async () => {
    const { runs, errors } = await node.start({ codec: JSON });
    expect([runs, errors]).toEqual([
      [],
      [expect.stringMatching(/^BAD_ARGUMENT parse refused the value of log 1 .*onInvalid$/)],
    ]);
  });

  test('leaves the words of the codec out of the records, which other tokens read', async () => {
    const codec = { parse: () => JSON.parse('secret') as string, stringify: String };
    await awaited(node.log.kv().put('pair', ''));
    const { errors } = await node.start({ codec });
    await node.start({ name: 'd' }, () => Promise.any([node.log.kv('', codec).get('pair')]));
    await pass(2000);
    const records = (await node.values('_mokka/events/')).filter((value) => value.includes('"error"'));
    expect(errors[0]).toContain('secret');
    expect(records).toEqual(expect.arrayContaining([containing('of log 1:'), containing('pair')]));
    expect(records.join()).not.toContain('secret');
  });

  test('fails too if the codec is asynchronous', async () => {
    await node.appendMany([{ key: 'b', value: '3' }]);
    const { runs, errors } = await node.start({
      codec: { parse: (text) => Promise.resolve(text).then(JSON.parse) },
    });
    expect([runs, errors]).toEqual([[3], [containing('parse refused the value of log 1')]]);
  });

  test('is done only when onInvalid returns', async () => {
    const onInvalid = jest.fn().mockRejectedValueOnce(new Error('down'));
    const { runs, errors } = await node.start({ codec: JSON, onInvalid });
    expect([runs, errors]).toEqual([[], ['down']]);
    await pass(1100);
    expect(runs).toEqual([2]);
    expect(onInvalid).toHaveBeenLastCalledWith(
      'a',
      expect.objectContaining({ code: 'BAD_ARGUMENT' }),
      expect.objectContaining({ index: 1 }),
    );
  });
});

describe('a busy key', () => {
  test.each([
    [6000, 1],
    [6, 600_000],
  ])('with %d events of %d bytes stops no other key, and is read again in order', async (count, bytes) => {
    await node.appendMany(ofKeys(count).map(() => ({ key: 'a', value: 'x'.repeat(bytes) })));
    const [other, indexes] = [await node.append('b1'), [] as number[]];
    const { consumer } = await node.start({}, async ({ index }) => indexes.push(index) === 1 && sleep(1000));
    await pass(500);
    const loads = jest.spyOn(EventReads.prototype, 'load');
    await awaited(consumer.handled(other));
    expect(indexes).toEqual([1, other, ...ofKeys(count - 1).map((_, n) => n + 2)]);
    expect(loads).toHaveBeenCalled();
  });

  test('gets the events that the main reader passes while the key is read', async () => {
    jest.spyOn(Backlog.prototype, 'keyBudget', 'get').mockReturnValue(0);
    await node.append('a1 a2');
    const { runs } = await node.start({}, ({ value }) => value === 'a1' && sleep(200));
    const scans = jest.spyOn(EventReads.prototype, 'scan' as never) as jest.SpyInstance;
    scans.mockImplementationOnce(function (this: EventReads, ...given: Parameters<EventReads['scan']>) {
      return this['scan'](...given).then(() => sleep(500));
    });
    await pass(300);
    await node.append('a3 a4');
    await pass(600);
    await node.append('a5');
    expect(runs.join(' ')).toBe('a1 a2 a3 a4 a5');
  });

  test('among many that catch up lets a new key have its turn', async () => {
    await node.appendMany(ofKeys(50).flatMap(() => ofKeys(8)));
    const { runs } = await node.start({ concurrency: 2 }, ({ index }, { attempt }) =>
      index <= 8 && attempt === 1 ? fail() : sleep(50),
    );
    await pass(3000);
    await node.append('a1');
    await pass(400);
    expect(runs).toContain('a1');
  });

  test('skips the puts between its events', async () => {
    await node.append('a1');
    await awaited(Promise.all(ofKeys(40).map(() => node.log.kv().put('a', 'put'))));
    await node.append('a2');
    const { runs } = await node.start(
      { retryMs: 100 },
      ({ index }, { attempt }) => index + attempt === 2 && fail(),
    );
    await pass(200);
    expect(runs).toEqual(['a1', 'a1', 'a2']);
  });
});

test('the main reader waits with 10,000 keys behind, and the progress names no key', async () => {
  await node.appendMany(ofKeys(10_002, 'secret'));
  const instance = await node.start({ concurrency: 10_000 }, never);
  await pass(2000);
  expect(instance.errors).toEqual([containing('has 10000 keys with unfinished events')]);
  await instance.stop(0);
  expect(await node.record('progress')).toMatchObject({ next: 10_001, needed: 1 });
  expect((await node.values(RECORDS)).join()).not.toContain('secret');
});
