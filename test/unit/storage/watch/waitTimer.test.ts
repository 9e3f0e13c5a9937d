import { waitTimer } from '../../../../src/storage/watch/hangLoop';

const POLL_MS = 250;

let counts: Record<'calls' | 'lateAppends' | 'reported' | 'answers', Int32Array>;
let isMainThreadFree: boolean;
let timer: (passedMs: number) => number;

const count = (name: keyof typeof counts, by = 1) => Atomics.add(counts[name], 0, by);

/** The waited time after a number of polls. */
function poll(times: number): number {
  return Array.from({ length: times }, () => timer(POLL_MS)).at(-1) ?? NaN;
}

beforeEach(() => {
  const zero = () => Int32Array.of(0);
  counts = { calls: zero(), lateAppends: zero(), reported: zero(), answers: zero() };
  isMainThreadFree = true;
  timer = waitTimer(counts, () => isMainThreadFree && count('answers'));
});

test('a call is timed from the first poll that sees it until it returns', () => {
  count('calls');
  expect(poll(5)).toBe(1000);
  count('calls', 2);
  expect(poll(2)).toBe(250);
  count('calls');
  expect(poll(5)).toBe(0);
});

test('a late append is timed until its report, whatever calls come meanwhile', () => {
  count('lateAppends');
  poll(3);
  count('calls', 2);
  count('lateAppends');
  expect(poll(2)).toBe(1000);
  count('reported');
  expect(poll(2)).toBe(250);
  count('reported');
  expect(poll(5)).toBe(0);
});

test('the time of a late append goes on while a call waits for it', () => {
  count('lateAppends');
  poll(3);
  isMainThreadFree = false;
  count('calls');
  expect(poll(6)).toBe(2000);
});

test('the time of a late append stands still while something else blocks the main thread', () => {
  count('lateAppends');
  isMainThreadFree = false;
  expect(poll(1000)).toBe(0);
});

test('the main thread is not woken while no append is late', () => {
  poll(5);
  expect(counts.answers[0]).toBe(0);
});
