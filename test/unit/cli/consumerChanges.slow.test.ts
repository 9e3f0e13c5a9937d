import { GiveUp, listConsumers } from '../../../src/client';
import { eventKeysOf, formatDead } from '../../../src/shared/consumers/eventRecords';
import { SKIPPED_MAX } from '../../../src/shared/consumers/recordLimits';
import { formatRecord } from '../../../src/shared/consumers/records';
import { ConsumerChange } from '../../../src/cli/consumers/ConsumerChange';
import type { Change } from '../../../src/cli/consumers/consumerWords';
import {
  countEvents,
  CONSUMER_QUESTION_EVENTS_MAX,
  CONSUMER_QUESTION_MS_MAX,
} from '../../../src/cli/consumers/countEvents';
import { awaited, containing, fail, TestedNode } from '../client/consumers/TestedNode';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';

const node = new TestedNode();
const EVENTS = { keyPrefix: '', from: 1, to: 3 };

/** Runs a change of the consumer `c` at a terminal, and returns its lines. */
async function linesOf(
  change: Change,
  ask: (question: string) => Promise<string>,
): Promise<readonly string[]> {
  const shell = { err: jest.fn(), ask, style: { columns: 80, color: false } };
  return (await awaited(new ConsumerChange(node.log, 'c', shell as never, false).run(change))).lines ?? [];
}

const run = async (change: Change, answer = 'y'): Promise<string | undefined> =>
  (await linesOf(change, () => Promise.resolve(answer)))[0];

const statusOf = async () => (await awaited(listConsumers(node.log, { name: 'c' }))).consumers[0];

/** Leaves a stopped consumer whose three events are dead. */
async function addDead(): Promise<void> {
  const instance = await node.start({}, () => {
    throw new GiveUp('hopeless');
  });
  await awaited(instance.consumer.handled(3));
  await instance.stop();
}

/** Leaves a stopped consumer that has passed the three events, and has these records of single events. */
async function addRecords(kind: 'waiting' | 'dead', ends: string[], fields = {}): Promise<void> {
  const [prefix, value] = [eventKeysOf('c', 'g')[kind], formatRecord({ attempts: 1, error: '' })];
  await node.appendMany([
    ...stoppedConsumer('c', 4),
    ...ends.map((end) => ({ key: prefix + end, value, kv: 'put' })),
  ]);
  await node.change({ progress: { version: 2, ...fields } });
}

beforeEach(() => node.append('a1 a2 a3'));

test('a count for a question ends at its time limit, and is then not exact', async () => {
  const time = new AbortController();
  const timeout = jest.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(time.signal);
  const counting = countEvents(node.log, EVENTS, () => {
    time.abort();
    return true;
  });
  expect(await awaited(counting)).toEqual({ count: 1, isExact: false });
  expect(timeout).toHaveBeenCalledWith(CONSUMER_QUESTION_MS_MAX);
});

test('a count that a trim has overtaken is not exact', async () => {
  await awaited(node.log.trim(1));
  expect(await awaited(countEvents(node.log, EVENTS, () => true))).toEqual({ count: 0, isExact: false });
});

test('a reset needs a plain yes, and counts a skipped event after the last save as repeated', async () => {
  await node.appendMany(stoppedConsumer('c', 1));
  await node.change({ control: { skipped: [3] } });
  await expect(run({ type: 'reset', from: 2 }, 'not yet')).rejects.toThrow('was not yes');
  expect(await run({ type: 'reset', from: 2 })).toMatch(
    ': 1 done event will run again, and 1 waiting event will',
  );
});

test('a retry of a paused consumer says that it waits for resume', async () => {
  await addDead();
  await run({ type: 'pause' });
  expect(await run({ type: 'revive', index: 1 })).toMatch('after consumers resume');
});

test('each change says what it does to a stopped consumer whose failing event is trimmed', async () => {
  await (await node.start({}, fail)).stop();
  await awaited(node.log.trim(1, { force: true }));
  expect(await run({ type: 'retry' })).toMatch('none runs');
  expect([await run({ type: 'skipFailing' }), await run({ type: 'skipFailing' }, 'n')]).toEqual([
    containing('skips 1 failing event'),
    containing('has no failing event'),
  ]);
  expect(await run({ type: 'skipTrimmed' })).toMatch('trimmed logs 1 to 1');
  await awaited(node.log.trim(2, { force: true }));
  expect(await run({ type: 'remove' })).toMatch('at least 1 waiting event');
});

test.each([
  [1, 'TRIMMED'],
  [1000, 'BAD_ARGUMENT'],
])('a reset to log %i outside the log is refused with %s before the question', async (from, code) => {
  await node.appendMany(stoppedConsumer('c', 2));
  await awaited(node.log.trim(1));
  await expect(linesOf({ type: 'reset', from }, fail)).rejects.toMatchObject({
    code,
    message: containing('from 2 to'),
  });
});

test('pause and resume ask nothing, and say whether the consumer was paused', async () => {
  await node.appendMany(stoppedConsumer('c', 1));
  expect(await run({ type: 'pause' }, 'n')).toMatch('is paused since');
  expect((await statusOf())?.pausedAt).not.toBeNull();
  expect(await run({ type: 'resume' }, 'n')).toMatch('goes on');
  expect(await run({ type: 'resume' }, 'n')).toMatch('was not paused');
});

test('a retry revives the dead event of its index, or all of them', async () => {
  await addDead();
  expect(await run({ type: 'revive', index: 2 })).toMatch('runs 1 dead event again when an instance starts');
  expect((await statusOf())?.dead?.map(({ isRevived }) => isRevived)).toEqual([false, true, false]);
  expect(await run({ type: 'revive' })).toMatch('runs 3 dead events again');
});

test('a skip of the dead events needs a yes, keeps a revived one, and says that it is left', async () => {
  await addDead();
  await run({ type: 'revive', index: 2 });
  await expect(run({ type: 'skipDead' }, 'n')).rejects.toThrow('was not yes');
  const ask = jest.fn().mockResolvedValue('y');
  expect(await linesOf({ type: 'skipDead' }, ask)).toEqual([
    containing('skips 2 dead events'),
    containing('1 dead event left'),
  ]);
  expect(ask).toHaveBeenCalledWith(containing('drop 2 dead events'), expect.anything());
  expect(await run({ type: 'skip', index: 2 })).toMatch('skips event 2');
  expect(await run({ type: 'skipDead' }, 'n')).toMatch('has no dead event');
  expect(await run({ type: 'revive' })).toMatch('has no dead event');
});

test('a skip of more dead events than one takes reads all pages, and says how many are left', async () => {
  await addRecords(
    'dead',
    Array.from({ length: SKIPPED_MAX + 2 }, (_, at) => formatDead(at + 1, 'h')),
  );
  expect(await linesOf({ type: 'skipDead' }, () => Promise.resolve('y'))).toEqual([
    containing('skips 10,000 dead events'),
    containing('2 dead events left'),
  ]);
}, 60_000);

test('a reset names the dead events before its start as dropped, and repeats the later ones', async () => {
  await addDead();
  expect(await run({ type: 'reset', from: 3 })).toMatch(
    '1 done event will run again, and 0 waiting events and 2 dead events will be dropped',
  );
});

test('a removal names all dead events', async () => {
  await addDead();
  expect(await run({ type: 'remove' })).toMatch('0 waiting events and 3 dead events');
  expect(await run({ type: 'remove' }, 'n')).toMatch('does not exist');
});

test('a reset with more waiting keys than it reads has no exact count, and calls no event done', async () => {
  const ends = Array.from({ length: CONSUMER_QUESTION_EVENTS_MAX + 1 }, (_, at) => `h${at}/1/paused/0/1`);
  await addRecords('waiting', ends, { needed: 1 });
  expect(await run({ type: 'reset', from: 2 })).toMatch(
    'at least 2 events will run, perhaps again, and an unknown number of waiting events will be dropped',
  );
}, 60_000);

test('a damaged control record refuses a reset before the question, but allows a removal', async () => {
  await node.appendMany(stoppedConsumer('c', 1));
  await node.change({ control: { order: 0 } });
  await expect(run({ type: 'reset', from: 1 }, 'n')).rejects.toThrow('control is malformed');
  await expect(run({ type: 'skipFailing' }, 'n')).rejects.toThrow('control is malformed');
  expect(await run({ type: 'remove' })).toMatch('an unknown number of waiting events');
});
