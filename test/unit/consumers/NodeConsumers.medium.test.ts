import {
  listConsumers,
  removeConsumer,
  RequestError,
  resetConsumer,
  skipEvent,
  skipTrimmedEvents,
} from '../../../src';
import {
  LISTED_EVENTS_MAX,
  RECORD_LENGTH_MAX,
  RECORD_PARTS_MAX,
} from '../../../src/shared/consumers/recordLimits';
import { BackgroundRead } from '../../../src/consumers/records/BackgroundRead';
import {
  NodeConsumers,
  CONSUMER_LISTS_MAX,
  COUNT_WAIT_MS,
  RECENT_PAUSE_MS,
} from '../../../src/consumers/NodeConsumers';
import { WaitingEvents } from '../../../src/consumers/status/WaitingEvents';
import { WaitingScan } from '../../../src/consumers/status/WaitingScan';
import {
  LISTED_CONSUMERS_MAX,
  NEEDED_AGE_MS_MAX,
  PASSED_WAIT_MS,
  RECENT_AGE_MS_MAX,
  RECENT_WAIT_MS,
  STUCK_MS,
} from '../../../src/limits/consumers';
import {
  awaited,
  containing,
  fail,
  never,
  outcomeOf,
  pass,
  RECORDS,
  TestedNode,
} from '../client/consumers/TestedNode';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';
import { GiveUp, RetryLater } from '../../../src/client';

const node = new TestedNode();
const shown = async () => (await awaited(listConsumers(node.log, { name: 'c' }))).consumers[0];
const trim = (index: number, force = false) => awaited(node.log.trim(index, { force }));

/** Another NodeConsumers on the node's reads. Retention would trim up to the log `due`. */
function consumersOf(due = 0) {
  const [reads, warn] = [node.mokka['nodeReads'], jest.fn<unknown, [object]>()];
  const parts = node.mokka['nodeConsumers']['node'];
  const consumers = new NodeConsumers({
    ...parts,
    calls: { newService: null, call: (...call) => parts.calls.call(...call) },
    reads,
    logger: { ...console, warn },
    dueLogNumber: () => due,
    areDisksFull: () => false,
  });
  return { consumers, guard: consumers.guard, warn, page: jest.spyOn(reads.pairs, 'page') };
}

/** Lets much time pass without the node's ticks. */
function jump(ms: number): void {
  const now = performance.now.bind(performance);
  jest.spyOn(performance, 'now').mockImplementation(() => now() + ms);
}

describe('the status of a consumer', () => {
  test('has its instance, its failing events, and only its own events that are not done', async () => {
    await node.appendMany(['e/b', 'e/a', 'other', 'e/b', 'e/a'].map((key) => ({ key, value: '' })));
    await awaited(node.log.kv().put('e/a', ''));
    const instance = await node.start({ keyPrefix: 'e/' }, ({ key }) => key === 'e/a' && fail());
    expect(await shown()).toMatchObject({
      keyPrefix: 'e/',
      instance: containing(`:${process.pid}`),
      waiting: 2,
      oldest: { index: 2, key: 'e/a' },
      failingKeys: 1,
      failing: [{ index: 2, key: 'e/a', attempts: 1, error: 'Error: down' }],
      problems: [containing('has 1 failing key:')],
    });
    await instance.stop();
    await awaited(node.log.transaction((tx) => ['e/b', 'e/c'].forEach((key) => tx.append(key, ''))));
    await awaited(skipEvent(node.log, 'c', 2));
    expect(await shown()).toMatchObject({
      instance: null,
      waiting: 3,
      oldest: { index: 5 },
      failing: [],
      problems: [containing('does not run')],
    });
  });

  test('has no problem until an event has waited for five minutes', async () => {
    await node.append('a1');
    await node.start({}, never);
    expect(await shown()).toMatchObject({ waiting: 1, problems: [] });
    jest.setSystemTime(Date.now() + STUCK_MS);
    expect((await shown())?.problems).toEqual([containing('at event 1')]);
  });

  test('has no negative age on a late clock, and says that its count has ended at the limit', async () => {
    await node.appendMany([{ key: 'a', value: '' }, ...stoppedConsumer('c', 1)]);
    jest.setSystemTime(Date.now() - 60_000);
    expect(await shown()).toMatchObject({ oldest: { ageMs: 0 }, hasMoreWaiting: false });
    jest.spyOn(WaitingEvents.prototype, 'hasMore', 'get').mockReturnValue(true);
    expect(await shown()).toMatchObject({ hasMoreWaiting: true });
  });

  test('lists the failures of release 0.8.0 in pages', async () => {
    const indexes = Array.from({ length: LISTED_EVENTS_MAX + 1 }, (_, at) => at + 1);
    const failures = indexes.map((at) => ({ key: `${RECORDS}failing/${at}`, value: '', kv: 'put' }));
    await node.appendMany([...stoppedConsumer('c', 1), ...failures]);
    await node.change({ progress: { behind: Object.fromEntries(indexes.entries()) } });
    const status = await shown();
    const { failing } = await node.status({ after: LISTED_EVENTS_MAX });
    expect([status?.failing?.length, failing?.length]).toEqual([LISTED_EVENTS_MAX, 1]);
  });

  test('shows a trim that has passed it, until the loss is accepted', async () => {
    await node.append('a1 a2');
    await (await node.start({}, fail)).stop();
    await trim(1, true);
    expect(await shown()).toMatchObject({ isPassedByTrim: true, waiting: 1, failing: [{ key: null }] });
    await awaited(skipTrimmedEvents(node.log, 'c'));
    expect(await shown()).toMatchObject({ isPassedByTrim: false, needed: 2, waiting: 1, failing: [] });
  });

  test.each([
    ['progress is malformed', null, { progress: { needed: 'x' } }],
    ['progress is malformed', 1, { progress: { behind: null } }],
    ['progress is too large', 1, { progress: { more: 'x'.repeat(RECORD_LENGTH_MAX) } }],
    ['progress is too large', null, { progress: { more: Array(RECORD_PARTS_MAX / 2).fill([]) } }],
    ['progress is of a later version', 1, { progress: { version: 3 } }],
    ['progress is of another generation', 1, { progress: { generation: 'other' } }],
    ['control is of a later version', 1, { control: { version: 3 } }],
    ['control is malformed', 1, { control: { keyPrefix: 'é'.repeat(600) } }],
    ['control is malformed', 1, { control: { keyPrefix: '\ud800' } }],
    ['control is malformed', 1, { control: { skippedTo: Number.MAX_SAFE_INTEGER } }],
  ])('says that its %s, and trims keep log %s', async (fault, needed, records) => {
    await node.appendMany(stoppedConsumer('c', 1));
    await node.change(records);
    expect(await shown()).toMatchObject({
      fault,
      needed,
      waiting: null,
      isPassedByTrim: false,
      problems: [containing(fault)],
    });
    expect(
      await trim(1).then(
        () => null,
        () => 1,
      ),
    ).toBe(needed);
  });
});

describe('a list', () => {
  test('ends at its limit, but names the consumer that holds retention back, as a refused trim does', async () => {
    const others = Array.from({ length: LISTED_CONSUMERS_MAX + 2 }, (_, at) =>
      stoppedConsumer(`a${at}`, 900),
    );
    await node.appendMany([...others.flat(), ...stoppedConsumer('y', 5), ...stoppedConsumer('z', 6)]);
    const { consumers, unlisted } = await awaited(consumersOf(6).consumers.list());
    expect(unlisted).toBe(3);
    expect(consumers.filter(({ holdsRetention }) => holdsRetention)).toMatchObject([
      { name: 'y', problems: [containing('holds retention back at log 5')] },
    ]);
    await expect(trim(8)).rejects.toThrow('"y" still needs log 5');
    await expect(trim(900)).rejects.toThrow(/passes 504 consumers \("y", "\w", ("a\d+", ){8}…\)$/);
    const unheld = consumersOf().consumers;
    expect((await awaited(unheld.recent())).unlisted).toBe(4);
    expect(await awaited(unheld.recent({ prefixes: ['x'] }))).toEqual({ consumers: [], unlisted: 0 });
    await trim(5, true);
    expect((await awaited(unheld.list())).consumers.at(-1)).toMatchObject({
      name: 'y',
      isPassedByTrim: true,
    });
  });

  test('waits a limited time for a slow scan, and then has no count', async () => {
    await node.appendMany(stoppedConsumer('c', 1));
    jest.spyOn(WaitingScan.prototype, 'run').mockImplementation(never);
    const list = consumersOf(1).consumers.list();
    const call = outcomeOf(list);
    await pass(COUNT_WAIT_MS - 100, 50);
    expect(call.outcome).toBe('open');
    await pass(300, 50);
    expect(call.outcome).toBe('resolved');
    expect((await list).consumers).toMatchObject([{ waiting: null, holdsRetention: true }]);
  });

  test.each<[string, Error, string]>([
    [
      'dead',
      new GiveUp(),
      'at its dead event 1: run mokka-cluster consumers retry c 1, or mokka-cluster consumers skip c 1',
    ],
    ['paused', new RetryLater(86_400_000), 'at its paused event 1'],
  ])('names the %s event that holds retention back', async (_, thrown, words) => {
    await node.append('a1');
    await (await node.start({}, () => Promise.reject(thrown))).stop();
    const { consumers } = await awaited(consumersOf(1).consumers.list());
    expect(consumers).toMatchObject([{ holdsRetention: true, problems: [containing(words)] }]);
  });

  test('shows a consumer with minAgeMs as holding retention only once its first needed log is late', async () => {
    const minAgeMs = 86_400_000;
    await node.append('a1');
    await (await node.start({ minAgeMs })).stop();
    const holdsAfter = async (ms: number) => {
      jest.setSystemTime(Date.now() + ms);
      return (await awaited(consumersOf(1).consumers.list())).consumers[0]?.holdsRetention;
    };
    const all = [await holdsAfter(0), await holdsAfter(minAgeMs), await holdsAfter(STUCK_MS)];
    expect(all).toEqual([false, false, true]);
  });

  test('judges a consumer with minAgeMs that a trim has passed by the first kept log, and as late without one', async () => {
    await node.append('a1');
    await (await node.start({ minAgeMs: 86_400_000 })).stop();
    const shownAfterTrim = async (index: number) => {
      await trim(index, true);
      return (await awaited(consumersOf(index).consumers.list())).consumers[0];
    };
    expect([await shownAfterTrim(1), await shownAfterTrim(await node.lastIndex())]).toMatchObject([
      { isPassedByTrim: true, holdsRetention: false },
      { isPassedByTrim: true, holdsRetention: true },
    ]);
  });

  test('for status has the names that begin with any prefix of a token, and no count beyond them', async () => {
    await node.appendMany(['a', 'b', 'ca'].flatMap((name) => stoppedConsumer(name, 1)));
    const { consumers } = await awaited(consumersOf().consumers.recent({ prefixes: ['a', 'b'] }));
    expect(consumers).toMatchObject(['a', 'b'].map((name) => ({ name, waiting: null })));
  });

  test('for metrics loses each removed consumer at once, also the last one', async () => {
    await node.appendMany(['a', 'b'].flatMap((name) => stoppedConsumer(name, 1)));
    const { consumers } = consumersOf();
    const count = async () => (await awaited(consumers.recent())).consumers.length;
    const without = (name: string) => awaited(removeConsumer(node.log, name)).then(count);
    expect([await count(), await without('a'), await without('b')]).toEqual([2, 1, 0]);
  });

  test('is refused while too many are in flight', async () => {
    const { consumers } = consumersOf();
    const lists = Array.from({ length: CONSUMER_LISTS_MAX }, () => consumers.list());
    await expect(consumers.list()).rejects.toMatchObject({ code: 'BUSY' });
    await awaited(Promise.all(lists));
    expect(await awaited(consumers.list())).toEqual({ consumers: [], unlisted: 0 });
  });

  test('for metrics is not read again soon, if it took long', async () => {
    await node.appendMany(stoppedConsumer('c', 1));
    const { consumers, page } = consumersOf();
    const first = consumers.recent();
    jump(RECENT_WAIT_MS + 1);
    expect(await awaited(first)).toEqual(await awaited(consumers.recent()));
    expect(page).toHaveBeenCalledTimes(1);
    jest.spyOn(performance, 'now').mockRestore();
    jump(RECENT_WAIT_MS + 1 + RECENT_PAUSE_MS);
    await awaited(consumers.recent());
    expect(page).toHaveBeenCalledTimes(2);
  });

  test('for metrics is the last one while no read is confirmed, until that is too old', async () => {
    await node.appendMany(stoppedConsumer('c', 1));
    const { consumers, page } = consumersOf();
    const first = await awaited(consumers.recent());
    expect(first.consumers).toMatchObject([{ name: 'c', waiting: 0 }]);
    page.mockRejectedValueOnce(new RequestError('NO_LEADER', '')).mockImplementation(never);
    expect([await awaited(consumers.recent()), await awaited(consumers.recent())]).toEqual([first, first]);
    jump(RECENT_AGE_MS_MAX);
    expect((await awaited(consumers.recent())).consumers).toEqual([]);
  });
});

describe('a trim', () => {
  test('past a consumer is refused with the highest safe index, unless it has force', async () => {
    await node.appendMany([...stoppedConsumer('b', 4), ...stoppedConsumer('c', 3)]);
    await expect(trim(3)).rejects.toMatchObject({ code: 'CHANGE_REFUSED' });
    await expect(trim(3)).rejects.toThrow(/with force$/);
    await expect(trim(4)).rejects.toThrow(
      /"c" still needs log 3.* safe index is 2.* passes 2 consumers \("c", "b"\)$/,
    );
    await expect(trim(5)).rejects.toMatchObject({ code: 'NOT_FOUND' });
    expect([await trim(2), await trim(3, true), await trim(3)]).toEqual([
      { floor: 2 },
      { floor: 3, passed: { count: 1, names: ['c'], needed: 3 } },
      { floor: 3, passed: { count: 1, names: ['c'], needed: 3 } },
    ]);
    await expect(trim(4)).rejects.toThrow('safe index is 3');
  });

  test('ignores the progress of a consumer whose control pair is deleted', async () => {
    await node.appendMany([...stoppedConsumer('b', 9), ...stoppedConsumer('c', 1)]);
    await awaited(node.log.kv(RECORDS).delete('control'));
    expect(await trim(4)).toEqual({ floor: 4 });
  });

  test('is refused for a consumer that comes after one without progress', async () => {
    await node.appendMany([...stoppedConsumer('b', 1).slice(0, 1), ...stoppedConsumer('c', 1)]);
    await expect(trim(1)).rejects.toThrow('"c" still needs');
  });

  test('is logged, even if it comes during the read for an earlier one', async () => {
    await node.appendMany([1, 2, 3].flatMap((needed) => stoppedConsumer(`c${needed}`, needed)));
    const { guard, warn } = consumersOf();
    const reads = node.mokka['nodeReads'];
    const floor = { ...reads.floor };
    jest.spyOn(reads, 'floor', 'get').mockReturnValue(floor);
    while (floor.logNumber < 3) guard.trimmedFrom(++floor.logNumber);
    await pass(20);
    expect(warn.mock.calls).toMatchObject([1, 2, 3].map((needed) => [{ needed }, containing('has passed')]));
  });

  test.each(['confirmed', 'refused'])(
    'is logged once for each passed consumer, if the first read is %s',
    async (read) => {
      await node.appendMany([1, 2, 3, 4].flatMap((needed) => stoppedConsumer(`c${needed}`, needed)));
      const { guard, warn, page } = consumersOf();
      if (read === 'refused') page.mockRejectedValueOnce(new RequestError('NO_LEADER', ''));
      node.mokka['keptLogs'].guard = guard;
      for (const index of [1, 3]) await trim(index, true).then(() => pass(20));
      expect(warn.mock.calls.map(([fields]) => fields)).toMatchObject(
        ['c1', 'c2', 'c3'].map((consumer) => ({ event: 'consumer_passed', consumer })),
      );
    },
  );
});

test('retention gets the first needed log from a new read for each trim, and only while it is fresh', async () => {
  await node.appendMany(stoppedConsumer('c', 2));
  const { guard } = consumersOf();
  const afterRead = () => pass(20).then(() => guard.firstKept());
  expect([guard.firstKept(), await afterRead()]).toEqual([null, 2]);
  await awaited(resetConsumer(node.log, 'c', { from: 1 }));
  expect([guard.firstKept(), await afterRead(), guard.firstKept()]).toEqual([null, 1, null]);
  await pass(20);
  jump(NEEDED_AGE_MS_MAX + 1);
  expect(guard.firstKept()).toBeNull();
});

test('retention keeps the logs after its read, which a consumer that begins meanwhile needs', async () => {
  await node.appendMany(stoppedConsumer('c', 100));
  const { guard } = consumersOf();
  const next = (await node.lastIndex()) + 1;
  guard.firstKept();
  await pass(20);
  await node.append('a1 a2');
  expect(guard.firstKept()).toBe(next);
});

test('a trim succeeds although the consumers cannot be read, and says so', async () => {
  await node.appendMany(stoppedConsumer('c', 1));
  const { page } = consumersOf();
  page.mockRejectedValueOnce(new RequestError('BUSY', '')).mockImplementation(never);
  expect(await trim(1, true)).toEqual({ floor: 1, passed: null });
  const late = node.mokka.trim(1);
  await pass(PASSED_WAIT_MS + 100, 50);
  expect(await late).toEqual({ floor: 1, passed: null });
});

describe('the info of a store that fills up', () => {
  const problem = async () => (await awaited(node.mokka.getDb().getState().getInfo())).problem;
  beforeEach(async () => {
    await node.appendMany(stoppedConsumer('c', 2));
    Object.defineProperty(node.mokka['store'], 'fill', { value: 0.9 });
  });

  test('has the safe index at its first call, and reads it again when it is old', async () => {
    expect(await problem()).toContain('the highest safe index for a trim is 1:');
    await awaited(resetConsumer(node.log, 'c', { from: 1 }));
    await pass(NEEDED_AGE_MS_MAX + 100, 50);
    expect(await problem()).toContain('no trim is safe');
  });

  test('waits only once for a read that hangs', async () => {
    consumersOf().page.mockImplementation(never);
    expect(await problem()).toContain('cannot confirm');
    expect((await node.mokka.getDb().getState().getInfo()).problem).toContain('cannot confirm');
  });
});

test('a cluster with pairs but no consumers reads nothing for retention or metrics', async () => {
  await awaited(node.log.kv().put('later', ''));
  const { consumers, guard, page } = consumersOf();
  guard.trimmedFrom(0);
  expect([guard.firstKept(), (await consumers.recent()).consumers]).toEqual([Infinity, []]);
  expect(page).not.toHaveBeenCalled();
});

test('a background read runs once for two callers, and hides no bug from them', async () => {
  const read = jest.fn().mockRejectedValue(new TypeError('a bug'));
  const background = new BackgroundRead(read);
  await expect(Promise.all([background.run(), background.run()])).rejects.toThrow('a bug');
  expect(read).toHaveBeenCalledTimes(1);
});
