import { ConsumerChange } from '../../../src/cli/consumers/ConsumerChange';
import type { Change } from '../../../src/cli/consumers/consumerWords';
import { countEvents, CONSUMER_QUESTION_MS_MAX } from '../../../src/cli/consumers/countEvents';
import { awaited, containing, fail, TestedNode } from '../client/consumers/TestedNode';
import { stoppedConsumer } from '../../support/consumers/stoppedConsumer';

const node = new TestedNode();
const EVENTS = { keyPrefix: '', from: 1, to: 3 };

/** Runs a change of the consumer `c` at a terminal, and returns its first line. */
async function run(change: Change, answer = 'y'): Promise<string | undefined> {
  const shell = { err: jest.fn(), ask: () => Promise.resolve(answer) };
  return (await awaited(new ConsumerChange(node.log, 'c', shell as never, false).run(change))).lines?.[0];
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

test('a damaged control record refuses a reset before the question, but allows a removal', async () => {
  await node.appendMany(stoppedConsumer('c', 1));
  await node.change({ control: { order: 0 } });
  await expect(run({ type: 'reset', from: 1 }, 'n')).rejects.toThrow('control is malformed');
  expect(await run({ type: 'remove' })).toMatch('an unknown number of waiting events');
});
