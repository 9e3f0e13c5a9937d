import {
  GiveUp,
  pauseConsumer,
  resumeConsumer,
  retryConsumer,
  RetryLater,
  skipEvent,
  TrimmedError,
} from '../../../../src/client';
import { EventReads } from '../../../../src/consumers/backlog/EventReads';
import { ErasedEvents } from '../../../../src/consumers/leader/ErasedEvents';
import { LeaderConsumers } from '../../../../src/consumers/leader/LeaderConsumers';
import { EventRecords } from '../../../../src/consumers/records/EventRecords';
import { awaited, containing, fail, hang, never, pass, TestedNode } from './TestedNode';

const node = new TestedNode();

const HOUR_MS = 3_600_000;
const SLOW_RETRIES = { retryMs: [HOUR_MS, HOUR_MS] } as const;
const NO_TROUBLE = { failingKeys: 0, pausedKeys: 0, deadEvents: 0, allKeysUntil: null };

/** Erases the events of a key up to an index. */
async function erase(key: string, to?: number): Promise<void> {
  await awaited(node.mokka.served.erasures.erase({ key, to }));
  await pass(500);
}

const eraseRecords = () => awaited(node.mokka.served.erasures.erase({ keyPrefix: '_mokka/events/' }));

function throwing(thrown: Error): () => never {
  return () => {
    throw thrown;
  };
}

const ENDINGS = [
  ['failing', fail],
  ['paused', throwing(new RetryLater(HOUR_MS))],
  ['allKeys', throwing(new RetryLater(HOUR_MS, { allKeys: true }))],
  ['dead', throwing(new GiveUp('no such mailbox'))],
] as const;

describe.each(['key', 'log'] as const)('in the order of the %s, an erased event', (order) => {
  test.each(['', 'a'])('from before the start is left out, with the prefix %j', async (keyPrefix) => {
    await node.append('a1 a2 a3');
    await erase('a', 2);
    const { runs, consumer } = await node.start({ order, keyPrefix });
    await awaited(consumer.handled(3));
    expect(runs).toEqual(['a3']);
  });

  test.each(ENDINGS)('that is %s loses its record, and its key goes on', async (kind, end) => {
    await node.append('a1 a2');
    const { runs } = await node.start({ order, ...SLOW_RETRIES }, ({ value }) => value === 'a1' && end());
    await pass(500);
    expect(await node.eventRecords()).toEqual([order === 'log' && kind === 'paused' ? 'allKeys' : kind]);
    await erase('a', 1);
    expect([runs, await node.eventRecords()]).toEqual([['a1', 'a2'], []]);
    expect(await node.status()).toMatchObject({ ...NO_TROUBLE, waiting: 0, problems: [] });
  });

  test.each(ENDINGS)('that is %s loses its record while no instance runs', async (_, end) => {
    await node.append('a1 a2');
    await (await node.start({ order, ...SLOW_RETRIES }, end)).stop();
    await node.append('a3');
    await erase('a', 2);
    expect([await node.eventRecords(), await node.recordKeys()]).toEqual([[], ['control', 'progress']]);
    expect(await node.status()).toMatchObject({ ...NO_TROUBLE, waiting: 1 });
    await awaited(node.log.trim(1));
    expect((await node.start({ order })).runs).toEqual(['a3']);
  });

  test('that runs is aborted, and those in memory behind it never run', async () => {
    await node.append('a1 a2 a3');
    const { runs } = await node.start(
      { order },
      (event, context) => event.index === 1 && hang(event, context),
    );
    await erase('a', 2);
    expect([runs, await node.eventRecords()]).toEqual([['a1', 'a3'], []]);
  });
});

test('the later events of a stopped consumer’s failing key stay when its first one is erased', async () => {
  await node.append('a1 a2 a3');
  await (await node.start(SLOW_RETRIES, fail)).stop();
  await erase('a', 1);
  expect(await node.status()).toMatchObject({ ...NO_TROUBLE, waiting: 2, needed: 2 });
  expect((await node.start()).runs).toEqual(['a2', 'a3']);
});

test('a dead event that is erased during the pass for an earlier order loses its record too', async () => {
  await node.append('a1 b1');
  await node.start({}, throwing(new GiveUp('no such mailbox')));
  await pass(500);
  const held = Promise.withResolvers<void>();
  const passes = ErasedEvents.prototype as unknown as { pass(to: number): Promise<void> };
  const passing = jest.spyOn(passes, 'pass').mockReturnValueOnce(held.promise);
  await erase('a');
  await erase('b');
  expect(passing).toHaveBeenCalledTimes(1);
  passing.mockRestore();
  held.resolve();
  await pass(500);
  expect(await node.eventRecords()).toEqual([]);
});

test('a pass goes on to the dead events if the first event of a key is trimmed', async () => {
  await node.append('a1 b1');
  await node.start(SLOW_RETRIES, ({ key }) => (key === 'a' ? fail() : throwing(new GiveUp('no'))()));
  await pass(500);
  jest.spyOn(EventReads.prototype, 'eventAt').mockImplementation(throwing(new TrimmedError(1, 'trimmed')));
  await erase('b');
  expect(await node.eventRecords()).toEqual(['failing']);
});

test('an erased event that waits behind a failing one is left out', async () => {
  await node.append('a1 b1 c1');
  let isDown = true;
  const { runs } = await node.start({ order: 'log', ...SLOW_RETRIES }, () => isDown && fail());
  await erase('b');
  expect(await node.status()).toMatchObject({ failingKeys: 1, waiting: 2 });
  isDown = false;
  await awaited(retryConsumer(node.log, 'c'));
  await pass(200);
  expect(runs).toEqual(['a1', 'a1', 'c1']);
});

test('an event that is erased while it waits for minAgeMs never runs', async () => {
  await node.append('a1 b1 a2');
  const { runs } = await node.start({ minAgeMs: 2000 });
  await erase('a');
  await pass(2500);
  expect(runs).toEqual(['b1']);
});

test('the events of a paused consumer are finished when they are erased', async () => {
  await node.append('a1');
  const { runs } = await node.start(SLOW_RETRIES, ({ value }) => value === 'a1' && fail());
  await awaited(pauseConsumer(node.log, 'c'));
  await node.append('b1 c1');
  await erase('a');
  await erase('b');
  expect(await node.status()).toMatchObject({ ...NO_TROUBLE, waiting: 1 });
  await awaited(resumeConsumer(node.log, 'c'));
  await pass(200);
  expect(runs).toEqual(['a1', 'c1']);
});

test('a batch has no event that was erased while the last one ran', async () => {
  await node.append('a1');
  const first = Promise.withResolvers<void>();
  const { batches } = await node.startBatches({}, () => first.promise);
  await node.append('b1 c1 b2');
  await erase('b');
  first.resolve();
  await pass(200);
  expect(batches).toEqual(['a1', 'c1']);
});

test('a read by key that an erasure overtakes brings none of its events', async () => {
  await node.append('a1 b1 c1');
  await (await node.start({ order: 'log', ...SLOW_RETRIES }, fail)).stop();
  await node.change({ progress: { next: 4 } });
  const scan = Reflect.get(EventReads.prototype, 'scan') as (...given: unknown[]) => Promise<void>;
  const erased = Promise.withResolvers<void>();
  jest.spyOn(EventReads.prototype, 'scan' as never).mockImplementation(async function (
    this: EventReads,
    ...given
  ) {
    await scan.apply(this, given);
    await erased.promise;
  } as (...given: unknown[]) => Promise<void> as never);
  const { runs } = await node.start({ order: 'log' });
  await erase('b');
  erased.resolve();
  await pass(200);
  expect(runs).toEqual(['a1', 'c1']);
});

test('revived events that are erased do not run, and the others of their key do', async () => {
  await node.append('a1 a2 a3');
  await (await node.start({}, throwing(new GiveUp('no')))).stop();
  await awaited(retryConsumer(node.log, 'c', { dead: true }));
  const { runs } = await node.start(SLOW_RETRIES, ({ value }) => value === 'a1' && fail());
  await erase('a', 2);
  expect([runs, await node.eventRecords()]).toEqual([['a1', 'a3'], []]);
});

test('an event that dies while it is erased keeps no record', async () => {
  await node.append('a1');
  const stored = Promise.withResolvers<void>();
  node.onSave = (commit, logs) =>
    logs.some(({ key }) => key.includes('/dead/')) ? stored.promise.then(commit) : commit();
  await node.start({}, throwing(new GiveUp('no')));
  await erase('a');
  stored.resolve();
  await pass(500);
  expect(await node.eventRecords()).toEqual([]);
});

test('a failing event loses its record if it is erased while a lost worker has it', async () => {
  await node.append('a1');
  const instance = await node.start({ retryMs: [100, 100] }, (_, { attempt }) =>
    attempt === 1 ? fail() : never(),
  );
  await pass(500);
  instance.die();
  await erase('a');
  await instance.losePair();
  await pass(500);
  expect([await node.eventRecords(), await node.recordKeys()]).toEqual([[], ['control', 'progress']]);
});

describe('a leader that has not seen the order', () => {
  const missOrders = () => jest.spyOn(LeaderConsumers.prototype, 'erased').mockReturnValue();

  test.each(ENDINGS)('finishes an erased event that is %s', async (_, end) => {
    await node.append('a1 a2');
    const { runs } = await node.start(SLOW_RETRIES, ({ value }) => value === 'a1' && end());
    missOrders();
    await erase('a', 1);
    await node.beginEpoch();
    await pass(1000);
    expect([runs, await node.eventRecords()]).toEqual([['a1', 'a2'], []]);
  });

  test('reads the records of a running consumer only once', async () => {
    await node.append('a1 b1');
    await node.start(SLOW_RETRIES, fail);
    await erase('b');
    const reads = jest.spyOn(EventRecords.prototype, 'eachWaiting');
    node.mokka['leaderCalls'].close();
    node.mokka['leaderCalls'].leaderChanged();
    await pass(3000);
    expect(reads).toHaveBeenCalledTimes(1);
  });

  test('aborts an erased event that a worker reports', async () => {
    await node.append('a1 a2');
    const { runs } = await node.start({}, (event, context) => event.index === 1 && hang(event, context));
    missOrders();
    await erase('a', 1);
    await node.beginEpoch();
    await pass(1000);
    expect(runs).toEqual(['a1', 'a2']);
  });

  test.each(ENDINGS)('deletes the record of a stopped consumer’s event that is %s', async (_, end) => {
    await node.append('a1');
    await (await node.start(SLOW_RETRIES, end)).stop();
    missOrders();
    await erase('a');
    node.mokka['leaderCalls'].close();
    node.mokka['leaderCalls'].leaderChanged();
    await pass(1000);
    expect([await node.eventRecords(), await node.recordKeys()]).toEqual([[], ['control', 'progress']]);
  });
});

test('an erasure of other keys takes no lock of a stopped consumer, and disturbs no running one', async () => {
  await node.append('a1 b1');
  await (await node.start(SLOW_RETRIES, ({ key }) => key === 'a' && fail())).stop();
  await node.start({ name: 'other', keyPrefix: 'x' });
  await pass(3000);
  const [take, before] = [jest.spyOn(ErasedEvents.prototype, 'take'), await node.lastIndex()];
  await erase('b');
  expect([await node.lastIndex(), take.mock.calls]).toEqual([before, []]);
});

test('a count of waiting events leaves out those that were erased after it', async () => {
  await (await node.start()).stop();
  await node.append('a1 b1 a2');
  expect(await node.status()).toMatchObject({ waiting: 3, oldest: { key: 'a' } });
  await erase('a');
  expect(await node.status()).toMatchObject({ waiting: 1, oldest: { key: 'b' } });
});

test('handled does not wait for an erased event, and skip says that it is erased', async () => {
  const { consumer } = await node.start({ minAgeMs: HOUR_MS });
  await awaited(consumer.stop());
  const index = await node.append('a1');
  await erase('a');
  await awaited(consumer.handled(index));
  await expect(awaited(skipEvent(node.log, 'c', index))).rejects.toThrow('because it is erased');
});

describe('an erasure of the records', () => {
  test('removes old error texts, and the consumer goes on with its present records', async () => {
    await node.append('a1 b1');
    const { runs, errors } = await node.start(SLOW_RETRIES, ({ value }) => {
      if (value.endsWith('1')) throw new Error(`about ${value}`);
    });
    await erase('a');
    await eraseRecords();
    await node.beginEpoch();
    await node.append('a2');
    await pass(1000);
    expect((await node.values('_mokka/events/')).filter((value) => value !== '')).toEqual([
      containing('about b1'),
    ]);
    expect([runs, errors.length]).toEqual([['a1', 'b1', 'a2'], 2]);
    expect(await node.status()).toMatchObject({ fault: null, failing: [{ error: containing('about b1') }] });
  });

  test('right after that of a dead event waits until its record is deleted', async () => {
    await node.append('a1');
    await (await node.start({}, throwing(new GiveUp('about a1')))).stop();
    const { erasures } = node.mokka.served;
    const search = jest.spyOn(LeaderConsumers.prototype, 'erased').mockReturnValue();
    await awaited(erasures.erase({ key: 'a' }));
    const looks = jest.spyOn(EventRecords.prototype, 'eachDead');
    await expect(eraseRecords()).rejects.toMatchObject({ code: 'BUSY', message: containing('still has') });
    expect(looks.mock.calls.length).toBeLessThan(60);
    search.mockRestore();
    const erased = erasures.erase({ keyPrefix: '_mokka/events/' });
    await pass(1000);
    await awaited(erasures.erase({ key: 'a', to: 2 }));
    await awaited(erased);
    expect((await node.values('_mokka/events/')).join('')).toBe('');
  });
});
