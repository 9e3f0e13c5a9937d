import { RequestError, type EventHandler, type Transaction } from '../../../../src';
import { CONTENDED_RUNS } from '../../../../src/client/consumers/consumerLimits';
import { CLIENT_CONFLICT_PAUSE_MS_MAX } from '../../../../src/client/transactions/Transactions';
import { ContendedKeys } from '../../../../src/client/transactions/ContendedKeys';
import { KeyTurns } from '../../../../src/client/transactions/KeyTurns';
import { TransactionReads } from '../../../../src/client/transactions/TransactionReads';
import { awaited, containing, fail, never, pass, RECORDS, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();
const copy: EventHandler = ({ value }, { tx }) => tx.kv().put('out', value);
const copied = async () => (await node.values('out')).join(' ');

describe('the tx of a handler', () => {
  test('costs no transaction unless it is used', async () => {
    await node.append('a1 b1');
    await node.start({}, ({ key }, { tx }) => key === 'b' && tx.latest('x'));
    expect(await node.values(`${RECORDS}marks`)).toEqual([containing('"index":2')]);
  });

  test('waits for its turn on a contended key, so that each handler runs once', async () => {
    const turns = new KeyTurns();
    jest.spyOn(turns, 'turnMs', 'get').mockReturnValue(60_000);
    jest
      .spyOn(ContendedKeys.prototype, 'turnsOf')
      .mockImplementation((key) => (key === 'out' ? turns : null));
    const last = await node.append('a1 b1 c1');
    const { consumer, runs } = await node.start({}, async (_, { tx }) => {
      const pairs = tx.kv<number>('', JSON);
      pairs.put('out', ((await pairs.get('out'))?.value ?? 0) + 1);
    });
    await awaited(consumer.handled(last));
    expect([await copied(), runs.length]).toEqual(['1 2 3', 3]);
  });

  test('runs the handler again after a conflict, which is no failure', async () => {
    const attempts = new Set<number>();
    const last = await node.append('a1 b1 c1 d1 a2');
    const { consumer, runs, errors } = await node.start({}, async (_, { tx, attempt }) => {
      const pairs = tx.kv<number>('', JSON);
      attempts.add(attempt);
      pairs.put('out', ((await pairs.get('out'))?.value ?? 0) + 1);
    });
    await awaited(consumer.handled(last));
    expect([await copied(), errors, [...attempts], runs.length > 5]).toEqual(['1 2 3 4 5', [], [1], true]);
  });

  test('that has had many conflicts makes only one request say so', async () => {
    await node.append('a1');
    const instance = node.startAtOnce({}, async ({ value }, { tx }) => {
      if (value !== 'a1') return;
      await tx.kv().get('stock');
      if (instance.runs.length <= CONTENDED_RUNS) await node.log.kv().put('stock', '');
      tx.kv().put('out', value);
    });
    let count = 0;
    instance.onRequest = (send, { isContended }) => ((count += Number(isContended === true)), send());
    await awaited(instance.consumer.handled(1));
    await awaited(instance.consumer.handled(await node.append('b1')));
    expect(count).toBe(1);
  });

  test.each<[string, (tx: Transaction) => unknown, string]>([
    ['throws', fail, 'down'],
    [
      'throws the error of another call',
      () => Promise.reject(new RequestError('UNKNOWN_OUTCOME', 'other')),
      'other',
    ],
    ['times out', () => sleep(300), 'did not end within'],
    ['leaves a read open', (tx) => void tx.latest('x'), 'BAD_COMMAND'],
    [
      'leaves no space for the mark',
      (tx) => Array.from({ length: 255 }, () => tx.append('out', '')),
      '256 logs at most; nothing was stored: the consumer itself needs one write',
    ],
  ])('stores nothing, and fails only that event, if the handler %s', async (_, end, error) => {
    await node.append('a1');
    const { errors } = await node.start({ timeoutMs: 200, retryMs: 5000 }, (event, context) => {
      copy(event, context);
      return end(context.tx);
    });
    await pass(1500);
    expect([await copied(), errors]).toEqual(['', [containing(error)]]);
    expect(await node.values(`${RECORDS}worker/`)).toHaveLength(1);
  });

  test.each([0, 500])('refuses its first use after a handler of %d ms has ended or timed out', async (ms) => {
    await node.append('a1');
    const kept: Transaction[] = [];
    await node.start({ timeoutMs: 20 }, (_, { tx }) => kept.push(tx) && sleep(ms));
    expect(() => kept[0]?.append('out', '')).toThrow('this tx is used after its handler has ended');
  });

  test.each([
    [20, []],
    [70, [containing('did not end within 100 ms')]],
  ])(
    'does not count a slow read toward timeoutMs, but the %d ms before and after it',
    async (ms, failures) => {
      const { errors } = await node.start({ timeoutMs: 100 }, async (_, { tx }) => {
        await sleep(ms);
        await tx.latest('x');
        await sleep(ms);
      });
      jest.spyOn(TransactionReads.prototype, 'latest').mockImplementationOnce(async function (
        this: TransactionReads,
        key,
      ) {
        await sleep(500);
        return this.latest(key);
      });
      await node.append('a1');
      await pass(900);
      expect(errors).toEqual(failures);
    },
  );

  test('fails only its event if the handler throws in its run after a conflict', async () => {
    await node.append('a1');
    const { done, errors } = await node.start({ retryMs: 5000 }, async (_, { tx }) =>
      (await tx.kv().get('x')) === null ? sleep(200) : fail(),
    );
    await awaited(node.log.kv().put('x', ''));
    await pass(500 + CLIENT_CONFLICT_PAUSE_MS_MAX);
    expect([done.outcome, errors]).toEqual(['open', ['down']]);
    expect(await node.eventRecords()).toEqual(['failing']);
  });

  test('fails its event when conflicts have lasted for timeoutMs and a minute', async () => {
    await node.append('a1');
    const { errors } = await node.start({ timeoutMs: 5000 }, async (_, { tx }) => {
      await tx.kv().get('x');
      await Promise.all([node.log.kv().put('x', ''), sleep(3000)]);
    });
    await pass(58_000, 200);
    expect(errors).toEqual([]);
    await pass(9000, 200);
    expect(errors).toEqual([containing('65000 ms')]);
  });

  test('may take longer than timeoutMs for its commit', async () => {
    const instance = await node.start({ timeoutMs: 100 }, copy);
    instance.onMark = (commit) => sleep(1000).then(commit);
    await node.append('a1');
    await pass(1200);
    expect([await copied(), instance.errors]).toEqual(['a1', []]);
  });
});

describe('handlers that end together', () => {
  const marks = async () =>
    (await node.values(`${RECORDS}marks`)).map((mark) => mark.split('index').length - 1);
  const together = (handler: EventHandler, concurrency = 16) =>
    node.start({ concurrency }, (event, context) => sleep(200).then(() => handler(event, context)));

  test('share a mark, 16 at a time, which covers them all after a crash', async () => {
    await node.appendMany(Array.from({ length: 20 }, (_, n) => ({ key: `k${n}`, value: '' })));
    const old = await together(copy, 20);
    node.onSave = never;
    await pass(300);
    await node.crashWith(old);
    expect([await marks(), (await node.start()).runs]).toEqual([[16, 4], []]);
  });

  test.each([
    [100, 1],
    [1, 400_000],
  ])('with %d writes of %d bytes share only what fits', async (count, bytes) => {
    await node.append('a1 b1 c1');
    await together((_, { tx }) => Array.from({ length: count }, () => tx.kv().put('out', 'x'.repeat(bytes))));
    await pass(300);
    expect(await marks()).toEqual([2, 1]);
  });

  test('share a mark after their gets too', async () => {
    await node.append('a1 b1 c1');
    await together(({ key }, { tx }) => tx.kv().get(key));
    await pass(300);
    expect(await marks()).toEqual([3]);
  });

  test('send their results in one request', async () => {
    await node.append('a1 b1 c1');
    const instance = await together(copy);
    const sent: (readonly number[])[] = [];
    instance.onRequest = (send, { done }) => (sent.push(done), send());
    await pass(300);
    expect(sent).toEqual([[1, 2, 3]]);
  });

  test('fetch ahead only as many events as fill whole commits', async () => {
    const last = await node.appendMany(Array.from({ length: 200 }, (_, n) => ({ key: `k${n}`, value: '' })));
    const instance = node.startAtOnce({}, (event, context) => sleep(15).then(() => copy(event, context)));
    const aheads = new Set<number>();
    instance.onRequest = (send, { ahead }) => (aheads.add(ahead), send());
    await awaited(instance.consumer.handled(last));
    expect([aheads.size > 1, [...aheads].filter((ahead) => ahead % 16 > 0)]).toEqual([true, []]);
  });

  test('commit only in the cluster of their lock, and name each condition once', async () => {
    await node.append('a1 b1');
    const commit = jest.spyOn((await together(copy)).client.log.calls, 'commit');
    await pass(300);
    expect(commit.mock.calls[0]?.[1]).toMatchObject({
      identity: await awaited(node.log.clusterIdentity()),
      conditions: [{ key: containing(`${RECORDS}worker/`) }, { key: `${RECORDS}control` }],
    });
  });

  test('do not run again for the conflict of one', async () => {
    await node.append('a1 b1 c1');
    const { runs, errors } = await node.start({}, async (event, context) => {
      await context.tx.kv('of/').get(event.key);
      await sleep(200);
      copy(event, context);
    });
    await awaited(node.log.kv('of/').put('b', ''));
    await pass(1500);
    expect([runs.join(' '), await copied(), errors]).toEqual(['a1 b1 c1 b1', 'a1 c1 b1', []]);
  });

  test('are not sent again after an unknown outcome', async () => {
    await node.append('a1 b1');
    const instance = await together(copy);
    instance.onMark = (commit) => commit().then(() => Promise.reject(new RequestError('INTERNAL', 'lost')));
    await pass(2000);
    expect(await copied()).toBe('a1 b1');
  });
});

describe('writes of tx happen once', () => {
  const codes = ['UNKNOWN_OUTCOME', 'STALE_NONCE', 'INTERNAL'] as const;

  test.each(codes.flatMap((code) => [0, 1500].map((ms) => [code, ms] as const)))(
    'if a commit fails with %s, and arrives after %d ms',
    async (code, ms) => {
      const instance = await node.start({}, copy);
      instance.onMark = async (commit) => {
        instance.onMark = (next) => next();
        if (ms === 0) await commit();
        else sleep(ms).then(commit).catch(String);
        throw new RequestError(code, 'lost');
      };
      await node.append('a1 a2');
      await pass(2000);
      expect([await copied(), instance.errors]).toEqual(['a1 a2', [containing(`${code} lost`)]]);
    },
  );

  test('if saves pass a commit whose answer never comes', async () => {
    const old = await node.start({}, (event, context) => event.key === 'a' && copy(event, context));
    old.onMark = (commit) => commit().then(never);
    for (const events of ['a1 b1', 'b2', 'b3']) {
      await node.append(events);
      await pass(1100);
    }
    await node.crashWith(old);
    expect([(await node.start({}, copy)).runs, await copied()]).toEqual([[], 'a1']);
  });

  test.each([
    ['has not begun', 0],
    ['is on its way', 100],
  ])('if the mark that saves their key’s earlier event %s', async (_, afterMs) => {
    const handler: EventHandler = (event, context) =>
      event.value === 'bad' ? fail() : event.value === 'a2' && copy(event, context);
    await node.appendMany(Array.from({ length: 20 }, (_, key) => ({ key: `${key}`, value: 'bad' })));
    const old = await node.start({ retryMs: 300_000 }, handler);
    await pass(3000);
    node.onSave = (commit) => sleep(2 * afterMs).then(commit);
    await node.append('a1');
    await pass(afterMs);
    await node.append('a2');
    await pass(500);
    await node.crashWith(old);
    await node.start({ retryMs: 300_000 }, handler);
    await pass(1000);
    expect(await copied()).toBe('a2');
  });

  test('after two crashes, if the second instance has saved before it reached a marked event', async () => {
    const first = await node.start({}, (event, context) => event.key === 'z' && copy(event, context));
    node.onSave = never;
    await node.append('a1 b1 c1 d1 z1');
    await node.crashWith(first);
    const second = await node.start({ concurrency: 1 }, ({ key }) => key === 'a' || never());
    await node.crashWith(second);
    const third = await node.start();
    expect([second.runs, third.runs.sort(), await copied()]).toEqual([
      ['a1', 'b1'],
      ['b1', 'c1', 'd1'],
      'z1',
    ]);
    await third.stop();
    expect((await node.record('progress'))?.['marksFrom']).toBeGreaterThan((await node.lastIndex()) - 3);
  });

  test.each([
    ['key', ['b1', 'a3']],
    ['log', ['a3']],
  ] as const)(
    'and with the order %s no event before a marked one is repeated after it',
    async (order, repeated) => {
      const old = await node.start(
        { order },
        (event, context) => event.value === 'a2' && copy(event, context),
      );
      node.onSave = never;
      await node.append('a1 b1 a2 a3');
      await node.crashWith(old);
      expect((await node.start({ order })).runs).toEqual(repeated);
    },
  );
});

test('an event whose mark is trimmed is trimmed too, and does not run again', async () => {
  const old = await node.start({}, copy);
  node.onSave = never;
  await node.append('a1');
  await node.crashWith(old);
  await awaited(node.log.trim(await node.lastIndex(), { force: true }));
  const { runs, done } = await node.start({}, copy);
  expect([runs, done.outcome]).toEqual([[], containing('TRIMMED')]);
});

describe.each([true, false])('a change of the control pair, of which the worker hears: %s,', (hears) => {
  const slowCopy: EventHandler = (event, context) => sleep(300).then(() => copy(event, context));

  async function start() {
    await node.append('a1 a2');
    const instance = node.startAtOnce({}, slowCopy);
    const committed = sleep(500);
    const isLate = (): boolean => !hears && instance.runs.length > 0;
    instance.onRequest = (send) => send().finally(() => isLate() && committed);
    await pass(100);
    return instance;
  }

  test('that skips a running event stores none of its writes', async () => {
    const { runs, errors } = await start();
    await node.change({ control: { skipped: [1] } });
    await pass(1500);
    expect([await copied(), runs, errors]).toEqual(['a2', ['a1', 'a2'], []]);
  });

  test('to a new generation stores nothing more of the old one, and is reported as no trouble', async () => {
    const { errors } = await start();
    await node.change({
      control: { generation: 'new' },
      progress: { generation: 'new', next: 2, behind: {} },
    });
    await pass(3000);
    expect([await copied(), errors]).toEqual(['a2', []]);
  });

  test('that deletes it ends the instance, which does not begin again', async () => {
    const { done } = await start();
    await awaited(node.log.kv(RECORDS).delete('control'));
    await pass(3000);
    expect([await copied(), done.outcome]).toEqual([
      '',
      containing('NOT_FOUND the consumer "c" was removed'),
    ]);
  });
});

test('a skip ends the pause of a failing event, and a call that hangs', async () => {
  await node.append('a1 b1 a2 b2');
  const { runs } = await node.start({}, ({ index }) => (index === 1 ? fail() : index === 2 && never()));
  await node.change({ control: { skipped: [1, 2] } });
  expect(runs.sort()).toEqual(['a1', 'a2', 'b1', 'b2']);
});

test('a skip reaches an event that the worker has fetched ahead', async () => {
  await node.append('a0 '.repeat(20) + 'a1 a2 a3');
  const { runs } = await node.start({}, ({ value }) => value === 'a1' && sleep(150));
  await node.change({ control: { skipped: [22] } });
  await pass(700);
  expect(runs.slice(20)).toEqual(['a1', 'a3']);
});

test('marks and failures of another generation are ignored', async () => {
  await node.append('a1 a2');
  await (
    await node.start({ order: 'log' }, (event, context) =>
      event.index === 1 ? copy(event, context) : fail(),
    )
  ).stop();
  await node.appendMany([{ key: `${RECORDS}marks`, value: 'no JSON' }]);
  await node.change({
    control: { generation: 'new' },
    progress: { generation: 'new', next: 1, behind: {}, marksFrom: 1 },
  });
  expect((await node.start({ order: 'log' }, never)).runs).toEqual(['a1']);
  expect(await node.record('failing/2')).toBeUndefined();
});
