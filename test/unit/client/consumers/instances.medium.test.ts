import { RequestError } from '../../../../src';
import { LockWrites } from '../../../../src/client/locks/LockWrites';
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
import { RetryLater } from '../../../../src/client';

const node = new TestedNode();
const full = () => Promise.reject(new RequestError('STORE_FULL', 'no space'));

describe('an instance that is stopped', () => {
  beforeEach(() => node.append('a1 b1 a2 b2'));

  test.each(['stop', 'a listener of SIGTERM', 'close', 'the close of its source'])(
    'by %s finishes its calls, and the next one repeats nothing',
    async (by) => {
      const source = node.newClient().log;
      const old = await node.start({ source }, (_, { signal }) =>
        sleep(500).then(() => signal.throwIfAborted()),
      );
      const next = await node.start();
      if (by.includes('close')) void (by === 'close' ? old.client.log : source).close();
      else void old.consumer.stop(by === 'stop' ? undefined : ('SIGTERM' as never));
      await pass(200);
      expect(next.runs).toEqual([]);
      await pass(250);
      expect([old.runs, next.runs, old.errors, old.done.outcome]).toEqual([
        ['a1', 'b1'],
        ['a2', 'b2'],
        [],
        'resolved',
      ]);
    },
  );

  test.each([
    [{ deadline: 300 }, 300],
    [300, 300],
    [undefined, 10_000],
  ])('with %j aborts a call after %d ms, says so, and saves the others', async (options, ms) => {
    const signals: AbortSignal[] = [];
    const old = await node.start({}, (event, context) =>
      event.key === 'a' ? signals.push(context.signal) && hang(event, context) : sleep(200),
    );
    const stop = outcomeOf(old.consumer.stop(options as never));
    await pass(ms - 10);
    expect(signals[0]?.aborted).toBe(false);
    await pass(100);
    expect([signals[0]?.aborted, stop.outcome, old.done.outcome]).toEqual([true, 'resolved', 'resolved']);
    expect(old.errors).toEqual([containing(`did not stop within ${ms} ms`)]);
    expect((await node.start()).runs.sort()).toEqual(['a1', 'a2', 'b2']);
  });

  test.each([
    ['the stop', 60_000],
    ['timeoutMs', 280],
  ])('keeps its lock until the calls that %s has aborted have cleaned up', async (_, timeoutMs) => {
    const old = await node.start({ timeoutMs }, (...call) => hang(...call).then(() => sleep(3500)));
    const next = await node.start();
    void old.consumer.stop({ deadline: 100 });
    await pass(3500);
    expect([next.runs, old.done.outcome]).toEqual([[], 'open']);
    await pass(300);
    expect([next.runs.length, old.done.outcome]).toEqual([4, 'resolved']);
  });

  test('does not release its lock if an aborted call runs on, and says so', async () => {
    const old = await node.start({}, never);
    const next = await node.start();
    void old.consumer.stop({ deadline: 0 });
    await pass(4400);
    expect([old.done.outcome, old.errors[0]]).toEqual(['resolved', containing('lock expires')]);
    await pass(3000);
    expect(next.runs).toEqual([]);
  });

  test('keeps its long deadline when its clients are closed', async () => {
    const source = node.newClient().log;
    const old = await node.start({ source }, () => sleep(12_000));
    void old.consumer.stop({ deadline: 20_000 });
    void old.client.log.close();
    void source.close();
    await pass(12_500);
    expect([old.done.outcome, old.errors]).toEqual(['resolved', []]);
  });

  test('by its own handler saves that event', async () => {
    const old = node.startAtOnce({}, (): undefined => void old.consumer.stop());
    await pass(100);
    expect([old.runs, (await node.start()).runs.sort()]).toEqual([['a1'], ['a2', 'b1', 'b2']]);
  });

  test('gives up a save that hangs, and says so', async () => {
    const old = await node.start();
    node.onSave = never;
    await old.stop(0);
    expect([old.done.outcome, old.errors]).toEqual([
      'resolved',
      [containing('no node has confirmed the last save')],
    ]);
  });

  test.each([
    ['stop', 'INTERNAL'],
    ['stop', 'FORBIDDEN'],
    ['close', 'INTERNAL'],
  ] as const)(
    'by %s while it releases its lock after a request with %s reports that error',
    async (by, code) => {
      const instance = node.startAtOnce();
      instance.onRequest = () => Promise.reject(new RequestError(code, 'of the request'));
      jest.spyOn(LockWrites.prototype, 'delete').mockImplementation(async () => {
        void (by === 'stop' ? instance.consumer.stop() : instance.client.log.close());
        await sleep(10);
        return 0;
      });
      await pass(1000);
      expect([instance.done.outcome, instance.errors]).toEqual([
        'resolved',
        [containing(`${code} of the request`)],
      ]);
    },
  );

  test.each([0, 1, 2, 4, 8, 12, 16, 20, 24, 28, 32, 40])(
    '%d turns after its start ends quietly, and leaves no lock',
    async (turns) => {
      const instance = node.startAtOnce({ from: 'end' });
      for (let turn = 0; turn < turns; turn++) await new Promise(setImmediate);
      void instance.client.log.close();
      await pass(100);
      expect([
        instance.done.outcome,
        instance.errors,
        (await node.recordKeys()).filter((key) => /lock|worker/.test(key)),
      ]).toEqual(['resolved', [], []]);
    },
  );
});

test('an instance that loses its lock aborts its calls, says so, and works again', async () => {
  await node.append('a1');
  const signals: AbortSignal[] = [];
  const instance = await node.start({}, (_, { signal }) => signals.push(signal) && never());
  await instance.losePair();
  await pass(3000);
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
  expect(instance.errors).toEqual([
    expect.stringMatching(/^LOCK_LOST .* was changed: .* repeats the events/),
  ]);
});

test('an instance whose embedded node fails rejects with that error', async () => {
  const { client, done } = await node.start();
  client.fail(new Error('the disk is gone'));
  await pass(100);
  expect(done.outcome).toBe('NODE_UNREACHABLE this node has failed: the disk is gone');
});

describe('the progress', () => {
  test('is saved once a second while events end', async () => {
    await node.append(Array(100).fill('a').join(' '));
    await node.start({}, () => sleep(50));
    const { length } = await node.values(`${RECORDS}progress`);
    await pass(3500);
    expect(await node.values(`${RECORDS}progress`)).toHaveLength(length + 3);
  });

  test('that is refused starts no handler, is reported once, and repeats nothing later', async () => {
    const instance = await node.start();
    node.onSave = full;
    await node.append('a1');
    await pass(100);
    await node.append('a2');
    await pass(3000);
    expect([instance.runs, instance.errors]).toEqual([['a1'], [containing('cannot save its progress')]]);
    node.onSave = null;
    await pass(1100);
    expect(instance.runs).toEqual(['a1', 'a2']);
  });

  test('that is refused again after a save is reported again', async () => {
    const instance = await node.start();
    for (const onSave of [full, null, full]) {
      node.onSave = onSave;
      await node.append('a1');
      await pass(1100);
    }
    expect(instance.errors).toEqual(Array(2).fill(containing('cannot save its progress')));
  });

  test('that is refused lets no failing event use up its attempts', async () => {
    await node.append('a1');
    const instance = await node.start({ retryMs: [1000, 1000] }, fail);
    node.onSave = full;
    await pass(10_000);
    expect(instance.runs.length).toBeLessThanOrEqual(3);
  });

  test('whose save takes more than a second starts no handler from then on', async () => {
    const instance = await node.start();
    node.onSave = (commit) => sleep(3000).then(commit);
    for (const event of ['a1', 'a2', 'a3']) {
      await node.append(event);
      await pass(700);
    }
    expect(instance.runs).toEqual(['a1', 'a2']);
    await pass(1000);
    expect(instance.runs).toEqual(['a1', 'a2', 'a3']);
  });

  test('leaves out a paused key only when its record is stored', async () => {
    await node.start({}, () => Promise.reject(new RetryLater(60_000)));
    node.onSave = (commit, [log]) => (log?.key.startsWith('_mokka/events/') === true ? full() : commit());
    await node.append('a1');
    await pass(1500);
    expect(await node.record('progress')).toMatchObject({ version: 1 });
    node.onSave = null;
    await pass(1100);
    expect([await node.record('progress'), await node.eventRecords()]).toMatchObject([
      { version: 2 },
      ['paused'],
    ]);
  });

  test('of idle consumers is saved once after other logs, and never after their own', async () => {
    await Promise.all([
      node.start({ keyPrefix: 'a' }),
      node.start({ name: 'all' }),
      node.start({ name: 'b', keyPrefix: 'b' }),
    ]);
    const started = await node.lastIndex();
    await pass(16_000);
    const { index } = await awaited(node.log.kv().put('x', ''));
    await pass(30_000);
    expect([index, await node.lastIndex()]).toEqual([started + 1, index + 3]);
    expect((await node.record('progress'))?.['needed']).toBeGreaterThan(index);
  });
});

describe.each(['the working instance', 'another instance', 'a stopped instance'])('handled at %s', (at) => {
  async function start(handler?: () => unknown) {
    const working = await node.start({ keyPrefix: 'a' }, handler);
    const other = await node.start({ keyPrefix: 'a' });
    if (at === 'a stopped instance') await other.stop();
    return (at === 'the working instance' ? working : other).consumer;
  }

  test('waits for the events up to its index, and for no later one', async () => {
    const { handled } = await start(() => sleep(2000));
    const last = await node.append('a1 x1 a2');
    const calls = [last - 3, last - 2, last - 1, last].map((index) => outcomeOf(handled(index)));
    await pass(1900);
    expect(calls.map(({ outcome }) => outcome)).toEqual(['resolved', 'open', 'open', 'open']);
    await pass(300);
    expect(calls.map(({ outcome }) => outcome)).toEqual(['resolved', 'resolved', 'resolved', 'open']);
  });

  test('needs no save if there is no event', async () => {
    const { handled } = await start();
    await expect(awaited(handled(await node.append('x1'), { deadline: 100 }))).resolves.toBeUndefined();
  });

  test('ends at its deadline with the reason, and at its signal', async () => {
    const { handled } = await start(fail);
    const end = await node.lastIndex();
    await expect(awaited(handled(99, { deadline: 200 }))).rejects.toThrow(`the log ends at ${end}`);
    const index = await node.append('a1');
    await expect(awaited(handled(index, { deadline: 500 }))).rejects.toMatchObject({
      code: 'BUSY',
      message: containing(`event ${index} still runs, keeps failing`),
    });
    const stop = new AbortController();
    setTimeout(() => stop.abort(new Error('enough')), 50);
    await expect(awaited(handled(index, { signal: stop.signal }))).rejects.toThrow('enough');
  });
});

test('waiting calls of handled share one poll, and are limited', async () => {
  const index = await node.append('a1');
  await node.start({}, never);
  const { client, consumer } = await node.start();
  const polls = jest.spyOn(client.log.calls, 'read');
  const calls = Array.from({ length: 65_537 }, () => outcomeOf(consumer.handled(index)));
  await pass(1000);
  expect(polls.mock.calls.length).toBeLessThan(40);
  expect(calls.slice(-2).map(({ outcome }) => outcome)).toEqual(['open', containing('BUSY 65536 calls')]);
  await awaited(client.log.close());
  expect(calls[0]?.outcome).toMatch(/^BAD_COMMAND the client is closed/);
});

test('a stop that aborts a call, and cannot save, reports both', async () => {
  await node.append('a1');
  const instance = await node.start({}, hang);
  node.onSave = never;
  await instance.stop(0);
  expect(instance.errors).toEqual([containing('no node has confirmed'), containing('did not stop within')]);
});

test('a stop that gives up its last save repeats no result that the leader has', async () => {
  const instance = await node.start();
  node.onSave = (commit) => sleep(5000).then(commit);
  await node.append('a1');
  await instance.stop(0);
  node.onSave = null;
  const next = await node.start();
  await pass(2000);
  await node.append('a2');
  expect([instance.errors, next.runs]).toEqual([[containing('no node has confirmed')], ['a2']]);
});
