import {
  GiveUp,
  resetConsumer,
  retryConsumer,
  RetryLater,
  skipDeadEvents,
  skipEvent,
  type EventHandler,
} from '../../../../src/client';
import { awaited, containing, fail, hang, never, pass, sleep, TestedNode } from './TestedNode';

const node = new TestedNode();

const giveUp = (): never => {
  throw new GiveUp('no such mailbox');
};
const revive = (index?: number) =>
  awaited(retryConsumer(node.log, 'c', index === undefined ? { dead: true } : { index }));
const deadIndexes = async () => (await node.status()).dead?.map(({ index }) => index);

/** Lets all these events die, and stops. */
async function kill(events: string, options = {}) {
  await node.append(events);
  await (await node.start(options, giveUp)).stop();
}

describe('an event is dead', () => {
  test('after its last attempt, is listed, and lets its key go on', async () => {
    await node.append('a1 a2');
    const failed: unknown[] = [];
    const onError = (_: unknown, event?: { attempt: number; isDead: boolean }) =>
      failed.push([event?.attempt, event?.isDead]);
    const { runs, consumer } = await node.start(
      { maxAttempts: 2, onError },
      ({ value }) => value === 'a1' && fail(),
    );
    await awaited(consumer.handled(2));
    await pass(5000);
    expect([runs, failed]).toEqual([
      ['a1', 'a1', 'a2'],
      [
        [1, false],
        [2, true],
      ],
    ]);
    expect(await node.status()).toMatchObject({
      ...{ deadEvents: 1, failingKeys: 0, waiting: 0, needed: 1, problems: [] },
      dead: [{ index: 1, key: 'a', attempts: 2, error: 'Error: down', isRevived: false }],
    });
    expect([await node.record('progress'), await node.eventRecords()]).toMatchObject([
      { version: 2 },
      ['dead'],
    ]);
  });

  test('after GiveUp, without its writes, and the warning says so', async () => {
    await node.append('a1');
    await node.start({ keyPrefix: 'a', onError: undefined }, (_, { tx }) => {
      tx.append('result', '');
      giveUp();
    });
    expect([await node.values('result'), node.warnings, (await node.status()).dead]).toMatchObject([
      [],
      [containing('has failed at attempt 1, and is dead: GiveUp: no such mailbox')],
      [{ attempts: 1, error: 'GiveUp: no such mailbox' }],
    ]);
  });

  test('if the codec refuses it at each attempt', async () => {
    await node.append('a1');
    await node.start({ codec: JSON, maxAttempts: 1 });
    expect(await deadIndexes()).toEqual([1]);
  });

  test('alone, if a batch gives up', async () => {
    await node.append('a1 a2 a3');
    const { batches } = await node.startBatches(
      {},
      (events) => events.some(({ value }) => value === 'a2') && giveUp(),
    );
    await pass(500);
    expect([batches.at(-1), await deadIndexes()]).toEqual(['a3', [2]]);
  });

  test('if it has ended its process at its last attempt', async () => {
    await node.append('a1 a2');
    const start = () => node.start({ maxAttempts: 1 }, ({ value }) => value === 'a1' && never());
    for (let crash = 0; crash < 3; crash++) await (await start()).crash();
    const { runs } = await start();
    await pass(2000);
    expect([runs, (await node.status()).dead]).toMatchObject([
      ['a2'],
      [{ index: 1, attempts: 1, error: containing('LOCK_LOST') }],
    ]);
  });

  test.each<Error>([new Error('down'), new RetryLater(500)])(
    'if it ends its process at each call after %s',
    async (thrown) => {
      await node.append('a1');
      const options = { maxAttempts: 2, retryMs: 500 };
      await (await node.start(options, () => Promise.reject(thrown))).stop();
      for (let crash = 0; crash < 5; crash++) {
        await pass(1500);
        const instance = await node.start(options, never);
        await pass(1500);
        await instance.crash();
      }
      expect((await node.status()).dead).toMatchObject([{ attempts: 2, error: containing('LOCK_LOST') }]);
    },
  );

  test('before the next event of its key starts, and stays so if the leader dies before its next save', async () => {
    await node.append('a1 a2');
    const instance = await node.start({}, ({ value }) =>
      sleep(200).then(() => (value === 'a1' ? giveUp() : never())),
    );
    node.onSave = (commit, logs) => (logs.length > 1 ? sleep(500).then(commit) : never());
    await pass(500);
    expect(instance.runs).toEqual(['a1']);
    await pass(200);
    await node.crashWith(instance);
    const { runs } = await node.start();
    expect([runs, await deadIndexes()]).toEqual([['a2'], [1]]);
  });
});

test('neither RetryLater nor the early try of a new instance brings an event nearer to its death', async () => {
  await node.append('a1');
  const options = { maxAttempts: 2, retryMs: 300_000 };
  let calls = 0;
  const handler = () => (++calls < 4 ? Promise.reject(new RetryLater(5)) : fail());
  for (let deploy = 0; deploy < 2; deploy++) await (await node.start(options, handler)).stop();
  expect([calls, await node.status()]).toMatchObject([5, { deadEvents: 0, failingKeys: 1 }]);
});

describe('a revived event', () => {
  const count: EventHandler = ({ value }, { tx }) => tx.append('result', value);

  test('runs with the same id and attempt 1, and its record goes with its writes', async () => {
    await kill('a1 a2', { keyPrefix: 'a' });
    const seen: unknown[] = [];
    await node.start(
      { keyPrefix: 'a' },
      (event, context) => seen.push([event.id, context.attempt]) && count(event, context),
    );
    expect(await revive(2)).toEqual({ failingKeys: 0, revived: 1, isRunning: true });
    await pass(100);
    expect([seen, await node.values('result'), await deadIndexes()]).toEqual([
      [[(await awaited(node.log.get(2)))?.hash, 1]],
      ['a2'],
      [1],
    ]);
  });

  test.each(['key', 'log'] as const)(
    'runs once in its order, with the order %s, after a retry without an instance',
    async (order) => {
      await kill('a1 a2 a3', { order });
      expect(await revive()).toMatchObject({ revived: 3, isRunning: false });
      expect((await node.status()).dead?.map(({ isRevived }) => isRevived)).toEqual([true, true, true]);
      const { runs } = await node.start({ order });
      await node.beginEpoch();
      await pass(1500);
      expect([runs, await node.eventRecords()]).toEqual([['a1', 'a2', 'a3'], []]);
    },
  );

  test.each(['key', 'log'] as const)(
    'takes turns with the other events of its key, with the order %s',
    async (order) => {
      await kill('a1 a2', { order });
      const calls = { running: 0, most: 0 };
      const handler = async () => {
        calls.most = Math.max(calls.most, ++calls.running);
        await sleep(10);
        calls.running--;
      };
      const workers = [
        await node.start({ order, shared: true }, handler),
        await node.start({ order, shared: true }, handler),
      ];
      await node.appendMany(Array.from({ length: 200 }, () => ({ key: 'a', value: 'new' })));
      await revive();
      await pass(1000);
      expect([await deadIndexes(), calls.most]).toEqual([[], 1]);
      await pass(2000, 5);
      expect(workers.flatMap(({ runs }) => runs)).toHaveLength(202);
    },
  );

  test('does not cover an earlier revived one with its mark, nor wait for a failing later one', async () => {
    await kill('a1 a2');
    await node.append('a3');
    const instance = await node.start({ retryMs: 300_000 }, ({ value }) => value === 'a3' && fail());
    await revive(2);
    await pass(100);
    await node.beginEpoch();
    await revive(1);
    await pass(1500);
    expect([instance.runs, await node.status()]).toMatchObject([
      ['a3', 'a2', 'a1'],
      { deadEvents: 0, failingKeys: 1 },
    ]);
  });

  test('is not repeated if its worker dies between its commit and its report', async () => {
    await kill('a1', { keyPrefix: 'a' });
    const instance = await node.start({ keyPrefix: 'a' }, count);
    instance.onMark = (commit) => commit().finally(() => instance.die());
    await revive(1);
    await pass(100);
    await instance.losePair();
    const { runs } = await node.start({ keyPrefix: 'a' }, count);
    expect([runs, await node.values('result')]).toEqual([[], ['a1']]);
  });

  test('that fails keeps its attempts at a new leader, and dies again for good', async () => {
    await kill('a1');
    const attempts: number[] = [];
    await node.start({ maxAttempts: 2, retryMs: 3000 }, (_, { attempt }) => attempts.push(attempt) && fail());
    await revive();
    await pass(1500);
    await node.beginEpoch();
    await pass(5000);
    await node.beginEpoch();
    await pass(2000);
    expect([attempts, (await node.status()).dead, await node.eventRecords()]).toMatchObject([
      [1, 2],
      [{ attempts: 2, isRevived: false }],
      ['dead'],
    ]);
  });

  test('without tx is not repeated when others are revived during its call', async () => {
    await kill('a1 b1 c1');
    const { runs } = await node.start({}, () => sleep(500));
    for (const index of [1, 2, 3]) {
      await revive(index);
      await pass(100);
    }
    await pass(3000);
    expect([runs, await deadIndexes()]).toEqual([['a1', 'b1', 'c1'], []]);
  });

  test('that ends its process dies again, although no instance runs between the crashes', async () => {
    await kill('a1');
    await revive(1);
    for (let crash = 0; crash < 3; crash++) {
      await (await node.start({ maxAttempts: 1 }, never)).crash();
      await pass(200);
    }
    await node.start({ maxAttempts: 1 }, never);
    await pass(2000);
    expect((await node.status()).dead).toMatchObject([{ isRevived: false, error: containing('LOCK_LOST') }]);
  });

  test('keeps its pause at a new leader, also if an earlier one was revived after it', async () => {
    await kill('a1 a2');
    const { runs } = await node.start({}, () => Promise.reject(new RetryLater(600_000)));
    for (const index of [2, 1]) await revive(index);
    await pass(1100);
    await node.beginEpoch();
    await pass(1100);
    expect([runs, (await node.status()).paused]).toMatchObject([['a2'], [{ index: 2 }]]);
  });

  test('is aborted by a skip, and stores nothing', async () => {
    await kill('a1', { keyPrefix: 'a' });
    const { runs } = await node.start(
      { keyPrefix: 'a' },
      (event, context) => (count(event, context), hang(event, context)),
    );
    await revive(1);
    await pass(100);
    await awaited(skipEvent(node.log, 'c', 1));
    await pass(3000);
    expect([runs, await node.values('result'), await node.status()]).toMatchObject([
      ['a1'],
      [],
      { deadEvents: 0, workers: [{ events: 0 }] },
    ]);
  });

  test('stores nothing if its dead record is gone by its commit', async () => {
    await kill('a1', { keyPrefix: 'a' });
    const { runs, errors } = await node.start({ keyPrefix: 'a' }, (event, context) =>
      sleep(300).then(() => count(event, context)),
    );
    await revive(1);
    const records = node.log.kv('_mokka/events/');
    await awaited(Array.fromAsync(records.list(), ({ key }) => records.delete(key)));
    await pass(3000);
    expect([runs, errors, await node.values('result')]).toEqual([['a1'], [], []]);
  });

  test('comes alone to a handler of batches, and does not move finishedBefore back', async () => {
    await kill('a1', { order: 'log' });
    const seen: unknown[] = [];
    await node.startBatches({}, (events, { finishedBefore }) => seen.push([events.length, finishedBefore]));
    const last = await node.append('b1');
    await revive();
    await pass(100);
    await node.append('b2');
    expect(seen).toEqual([
      [1, null],
      [1, last + 1],
      [1, last + 1],
    ]);
  });
});

describe('a dead event', () => {
  test('is dropped by skip, and by a reset', async () => {
    await kill('a1 b1 c1 d1');
    expect(await awaited(skipEvent(node.log, 'c', 1))).toMatchObject({ index: 1 });
    await revive(3);
    expect(await awaited(skipDeadEvents(node.log, 'c', { only: [2, 3] }))).toEqual([2]);
    expect(await node.status()).toMatchObject({ deadEvents: 2, needed: 3 });
    await awaited(resetConsumer(node.log, 'c', { from: 'end' }));
    expect([await deadIndexes(), await node.eventRecords()]).toEqual([[], []]);
  });

  test('is dropped by a skip in onError, which comes with its death', async () => {
    await node.append('a1');
    await node.start({ onError: () => skipEvent(node.log, 'c', 1) }, giveUp);
    await pass(1100);
    expect([await deadIndexes(), node.warnings]).toEqual([[], []]);
  });

  test('keeps a trim from passing it, and a forced one stops no key', async () => {
    await kill('a1 b1');
    await expect(awaited(node.log.trim(1))).rejects.toThrow('still needs log 1');
    await awaited(node.log.trim(1, { force: true }));
    expect(await node.status()).toMatchObject({
      needed: 2,
      isPassedByTrim: false,
      dead: [{ key: null }, { key: 'b' }],
    });
    await expect(revive(1)).rejects.toMatchObject({ code: 'TRIMMED', message: containing('skip c 1') });
    expect(await revive()).toMatchObject({ revived: 1 });
    await node.append('a2');
    const { runs, errors } = await node.start();
    expect([runs.toSorted(), errors, await awaited(skipDeadEvents(node.log, 'c'))]).toEqual([
      ['a2', 'b1'],
      [],
      [1],
    ]);
  });

  test('is the only kind that a retry by index takes', async () => {
    await node.append('a1');
    await node.start({}, fail);
    await expect(revive(1)).rejects.toMatchObject({
      code: 'NOT_FOUND',
      message: containing('is no dead event'),
    });
    await expect(retryConsumer(node.log, 'c', { index: 1, dead: true })).rejects.toThrow('not both');
    await expect(retryConsumer(node.log, 'c', { index: undefined as never })).rejects.toThrow(
      'index of retryConsumer is undefined',
    );
  });
});
