import { Batches } from '../../../../src/client/consumers/Batches';
import { BATCH_LENGTH_MAX } from '../../../../src/client/consumers/consumerLimits';
import type { Batch } from '../../../../src/client/consumers/withCodec';
import type { LogEntry } from '../../../../src/shared/contract';
import { LOCK, partsWith, useFakeTime } from './parts';

useFakeTime();

const FIRST = LOCK + 1;
const HALF = 'x'.repeat(BATCH_LENGTH_MAX / 2);

const eventAt = (index: number, key = 'k', value = '') =>
  ({ index, log: { key, value: { value } } }) as LogEntry;

/** No event is behind, and the next log is FIRST. */
function batchesOf(maxEvents: number) {
  const parts = partsWith([], { maxEvents });
  const end = new AbortController();
  const sizes: number[] = [];
  const batches = new Batches(
    { ...parts, blocking: {} as never, rounds: { maxEventsOf: () => Infinity } as never, signal: end.signal },
    ({ entries }: Batch) => sizes.push(entries.length),
    parts.backlog.progress(),
  );
  return { batches, backlog: parts.backlog, end, sizes };
}

async function hasResolved(promise: Promise<void>): Promise<boolean> {
  const done = jest.fn();
  void promise.then(done);
  await jest.advanceTimersByTimeAsync(0);
  return done.mock.calls.length > 0;
}

test('a batch whose first two keys exceed the limit of length has one event', async () => {
  const { batches, backlog, sizes } = batchesOf(10);
  const first = eventAt(FIRST, HALF, 'v');
  backlog.add(first);
  await batches.take(eventAt(FIRST + 1, HALF, 'v'));
  batches.handle(first, {} as never);
  expect(sizes).toEqual([1]);
});

describe('the main reader', () => {
  test('waits once a few large events have the length of two batches', async () => {
    const { batches } = batchesOf(500);
    const goesOn: boolean[] = [];
    for (const at of [0, 1, 2, 3])
      goesOn.push(await hasResolved(batches.take(eventAt(FIRST + at, '', HALF))));
    expect(goesOn).toEqual([true, true, true, false]);
  });

  test('needs none of the other logs that the backlog has passed without it', () => {
    const { batches, backlog } = batchesOf(1);
    batches.passTo(FIRST + 10);
    backlog.passTo(FIRST + 20);
    expect(batches.next).toBe(FIRST + 20);
  });

  test('stops waiting at a full queue when the work ends', async () => {
    const { batches, end } = batchesOf(1);
    await batches.take(eventAt(FIRST));
    const taking = batches.take(eventAt(FIRST + 1));
    expect(await hasResolved(taking)).toBe(false);
    end.abort();
    expect(await hasResolved(taking)).toBe(true);
  });
});

test('the feed stops waiting at an empty queue when the work ends', async () => {
  const { batches, end } = batchesOf(1);
  const feeding = batches.feed({ take: jest.fn(), untilCapacity: () => Promise.resolve() });
  expect(await hasResolved(feeding)).toBe(false);
  end.abort();
  expect(await hasResolved(feeding)).toBe(true);
});
