/** The rules for waiting and dead events that show only in rare orders, or beyond a limit. */
import {
  GiveUp,
  pauseConsumer,
  resetConsumer,
  resumeConsumer,
  retryConsumer,
  RetryLater,
  skipDeadEvents,
  skipFailingEvents,
  type EventHandler,
} from '../../../../src/client';
import { KeyQueue } from '../../../../src/consumers/keys/KeyQueue';
import { BEGIN_STEP_KEYS } from '../../../../src/limits/work';
import { NodeReads } from '../../../../src/mokka/requests/NodeReads';
import { REVIVED_MAX } from '../../../../src/shared/consumers/recordLimits';
import { TRANSACTION_LOGS_MAX } from '../../../../src/shared/limits';
import { awaited, fail, hang, pass, sleep, TestedNode } from './TestedNode';

// The budget for repeated waits is used up from the start.
jest.mock('../../../../src/limits/work', () => ({
  ...jest.requireActual<object>('../../../../src/limits/work'),
  REWRITE_BURST_BYTES: 0,
}));

const node = new TestedNode();

const HOUR = 3_600_000;
const PATIENT = { retryMs: 300_000 };

const appendJobs = (count: number) =>
  node.appendMany(Array.from({ length: count }, (_, at) => ({ key: `job/${at}`, value: 'job' })));
const revive = (index?: number) =>
  awaited(retryConsumer(node.log, 'c', index === undefined ? { dead: true } : { index }));

function pause(ms: number, allKeys = false): never {
  throw new RetryLater(ms, { allKeys });
}

function giveUp(): never {
  throw new GiveUp('hopeless');
}

/** Gives each event's first call to one handler, and its later calls to the other. */
function firstThen(first: EventHandler, later?: EventHandler): EventHandler {
  const called = new Set<number>();
  return (event, context) => {
    if (called.has(event.index)) return later?.(event, context);
    called.add(event.index);
    return first(event, context);
  };
}

/** Lets no call start for this long, so that all waits that end meanwhile are due together. */
async function holdCalls(ms: number): Promise<void> {
  await awaited(pauseConsumer(node.log, 'c'));
  await pass(ms, 50);
  await awaited(resumeConsumer(node.log, 'c'));
}

describe('a new leader with more saved keys than it queues in one turn', () => {
  const JOBS = BEGIN_STEP_KEYS + 50;
  const TURN_MS = 1000;

  /** Saves the pauses of the jobs, and the wait of `a1`. The next leader's first turn then takes long. */
  async function saveWaits(jobMs: number, handler: EventHandler): Promise<void> {
    await appendJobs(JOBS);
    const instance = await node.start(PATIENT, (event, context) =>
      event.value === 'job' ? pause(jobMs) : handler(event, context),
    );
    while (instance.runs.length < JOBS) await pass(100);
    await node.append('a1');
    await instance.stop();
    await node.beginEpoch();
    const queueRest = Reflect.get(KeyQueue.prototype, 'queueRest');
    jest.spyOn(KeyQueue.prototype, 'queueRest').mockImplementationOnce(function (this: KeyQueue, ...given) {
      jest
        .spyOn(NodeReads.prototype, 'turn')
        .mockImplementationOnce(() => new Promise((end) => setTimeout(end, TURN_MS)));
      return queueRest.apply(this, given);
    });
  }

  test('starts no call during a saved pause of all keys', async () => {
    await saveWaits(20_000, () => pause(HOUR, true));
    await node.append('b1');
    const { runs } = await node.start();
    await pass(2 * TURN_MS, 50);
    expect(runs).toEqual([]);
  });

  test('runs a due event and a new one before it has queued the later jobs', async () => {
    await saveWaits(HOUR, () => pause(2000));
    await pass(2000, 50);
    await node.append('b1');
    expect((await node.start()).runs.toSorted()).toEqual(['a1', 'b1']);
  });

  test('gives a new worker its try of a failing event that is queued last', async () => {
    await saveWaits(20_000, fail);
    const { runs } = await node.start(PATIENT);
    await pass(2 * TURN_MS, 50);
    expect(runs).toEqual(['a1']);
  });

  test('ends every pause at a retry that comes before all are queued', async () => {
    await saveWaits(HOUR, () => pause(HOUR));
    const { runs } = await node.start();
    await awaited(retryConsumer(node.log, 'c'));
    await pass(3 * TURN_MS, 10);
    expect(runs).toHaveLength(JOBS + 1);
  });
});

describe('a repeated pause beyond the budget', () => {
  test('is saved if it is long, so a new leader does not end it', async () => {
    await appendJobs(50);
    const handler = firstThen(
      () => pause(1500),
      () => pause(HOUR),
    );
    const instance = await node.start({}, handler);
    await pass(3000);
    await node.crashWith(instance);
    expect([instance.runs.length, (await node.start()).runs]).toEqual([100, []]);
  });

  test('adds few logs if it is short', async () => {
    await appendJobs(50);
    const { runs } = await node.start({}, () => pause(500));
    await pass(1500, 50);
    const before = await node.lastIndex();
    await pass(3000);
    expect(runs.length).toBeGreaterThan(300);
    expect((await node.lastIndex()) - before).toBeLessThan(50);
  });
});

describe('a saved pause', () => {
  test('that has begun after a retry goes on at a new leader', async () => {
    await node.append('a1');
    const { runs } = await node.start({}, () => pause(HOUR));
    await awaited(retryConsumer(node.log, 'c'));
    await pass(2500);
    await node.beginEpoch();
    await pass(1500, 50);
    expect(runs).toEqual(['a1', 'a1']);
  });

  test('gives the progress version 2, since an instance of 0.8.0 would not keep it', async () => {
    await node.append('a1');
    await (await node.start({}, () => pause(HOUR))).stop();
    expect(await node.record('progress')).toMatchObject({ version: 2 });
  });
});

describe('the first needed log', () => {
  test('is the oldest paused event, also if a later one has paused first', async () => {
    await node.append('a1 b1');
    await node.start({}, ({ key }) => sleep(key === 'a' ? 1500 : 0).then(() => pause(HOUR)));
    await pass(3000);
    expect(await node.record('progress')).toMatchObject({ needed: 1 });
  });

  test('is the next event of a key whose paused event is done', async () => {
    await node.append('a1 a2');
    const once = firstThen(() => pause(1500));
    await node.start({}, (event, context) => (event.value === 'a1' ? once : hang)(event, context));
    await pass(3000);
    expect(await node.record('progress')).toMatchObject({ needed: 2 });
  });
});

test('several pauses of all keys end with the longest, and the oldest event goes first', async () => {
  await node.append('a1 b1 c1');
  const { runs } = await node.start(
    {},
    firstThen(({ key, index }) => sleep(10 * index).then(() => pause(key === 'b' ? 3000 : 500, true))),
  );
  await pass(2800);
  expect(runs).toHaveLength(3);
  await pass(300);
  expect(runs.slice(3)).toEqual(['a1', 'b1', 'c1']);
});

describe('of the waits that are due together', () => {
  test('the retry of a quick failure goes before those of slow ones', async () => {
    await appendJobs(3);
    const { runs } = await node.start(
      { concurrency: 2, retryMs: 2000 },
      firstThen(({ value }) => sleep(value === 'job' ? 300 : 0).then(fail)),
    );
    await pass(700, 50);
    await node.append('a1');
    await pass(50);
    await holdCalls(2500);
    await pass(100);
    expect(runs.slice(4)).toEqual(['a1', 'job', 'job', 'job']);
  });

  test('a retry does not wait for all paused keys', async () => {
    await appendJobs(20);
    await node.append('a1');
    const { runs } = await node.start(
      { concurrency: 1, retryMs: 1000 },
      firstThen(({ value }) => (value === 'job' ? pause(1000) : fail())),
    );
    await holdCalls(1500);
    await pass(100);
    expect(runs.slice(21, 23)).toContain('a1');
  });

  test('all go before the next event of a key that has had its turn', async () => {
    await node.append('a1 a2');
    await appendJobs(8);
    const once = firstThen(
      () => pause(1000),
      () => sleep(200),
    );
    const { runs } = await node.start(
      { concurrency: 1 },
      (event, context) => event.value === 'a2' || once(event, context),
    );
    await holdCalls(1500);
    await pass(3000);
    expect(runs.slice(9)).toEqual(['a1', ...Array<string>(8).fill('job'), 'a2']);
  });
});

test('the tries of a new worker that hang leave half of its slots to new events', async () => {
  await appendJobs(10);
  await (await node.start(PATIENT, fail)).stop();
  const { runs } = await node.start({ ...PATIENT, concurrency: 4 }, hang);
  await node.append('a1 b1');
  expect(runs).toEqual(['job', 'job', 'a1', 'b1']);
});

test('an event that is blamed again for a lost pair gets that attempt back when its worker reports', async () => {
  await node.append('a1');
  const attempts: number[] = [];
  const start = () =>
    node.start({ retryMs: 10 }, (event, context) => attempts.push(context.attempt) && hang(event, context));
  for (let crash = 0; crash < 3; crash++) await (await start()).crash();
  const instance = await start();
  await pass(1500, 50);
  instance.onRequest = (send, { outlived }) => (outlived === undefined ? send() : sleep(2000).then(send));
  await instance.losePair();
  await pass(1500, 50);
  expect((await node.status()).failing).toMatchObject([{ attempts: 2 }]);
  await pass(8000);
  expect([attempts, (await node.status()).failing]).toMatchObject([[1, 1, 1, 2, 2], [{ attempts: 1 }]]);
});

describe('dead events', () => {
  /** Lets this many events die, and stops. Their indexes begin at 1. */
  async function kill(count: number): Promise<void> {
    await appendJobs(count);
    const instance = await node.start({}, giveUp);
    while (instance.runs.length < count) await pass(100);
    await instance.stop();
  }

  test('that die again after a retry by index stay dead at a new leader', async () => {
    await kill(1);
    await revive(1);
    const { runs } = await node.start({}, giveUp);
    await node.beginEpoch();
    await pass(1500, 50);
    expect([runs, (await node.status()).dead]).toMatchObject([['job'], [{ isRevived: false }]]);
  });

  test('that are revived one by one without an instance all run at the next one', async () => {
    await kill(3);
    for (const index of [1, 3]) await revive(index);
    const { runs } = await node.start();
    expect([runs.length, (await node.status()).dead]).toMatchObject([2, [{ index: 2 }]]);
  });

  test('refuse a retry by index when the most are revived, but take a retry of all', async () => {
    await kill(REVIVED_MAX + 1);
    const records = await awaited(Array.fromAsync(node.log.kv('_mokka/events/').list()));
    const revived = Object.fromEntries(records.slice(0, -1).map(({ index }, at) => [at + 1, index]));
    await node.change({ control: { revived } });
    await expect(revive(REVIVED_MAX + 1)).rejects.toMatchObject({ code: 'TOO_LARGE' });
    expect(await revive()).toMatchObject({ revived: REVIVED_MAX + 1 });
  });

  test('run after a retry of all, although a skip has come during their deaths', async () => {
    await kill(1);
    await node.change({ control: { skipped: [1] } });
    await revive();
    expect((await node.start()).runs).toEqual(['job']);
  });

  test('that are revived and fail are left out by skipFailingEvents', async () => {
    await kill(1);
    await revive();
    await node.start(PATIENT, fail);
    await pass(1100, 50);
    expect([(await node.status()).failingKeys, await awaited(skipFailingEvents(node.log, 'c'))]).toEqual([
      1,
      [],
    ]);
  });

  test('are all dropped by one skip, also if they need several transactions', async () => {
    await kill(TRANSACTION_LOGS_MAX + 1);
    await awaited(skipDeadEvents(node.log, 'c'));
    expect(await node.eventRecords()).toEqual([]);
  });

  test('keep their records through a sweep, if their control record is of a later version', async () => {
    await kill(1);
    await (await node.start({ name: 'other' })).stop();
    await node.change({ control: { version: 99 } });
    await awaited(resetConsumer(node.log, 'other', { from: 'end' }));
    expect(await node.eventRecords()).toEqual(['dead']);
  });
});
