import { HTTP_BYTES_OWN, HTTP_MEMORY_WAIT_MS_MAX } from '../../../src/limits/http';
import { MemoryBudget, type Release } from '../../../src/http/answers/MemoryBudget';

const MAX = 10 * HTTP_BYTES_OWN;
const HALF = MAX / 2;

let bytes: MemoryBudget;
beforeEach(() => {
  jest.useFakeTimers();
  bytes = new MemoryBudget(MAX);
});
afterEach(() => void jest.useRealTimers());

/** Reserves bytes that must be free. */
function taken(size: number): Release {
  const release = bytes.tryTake(size);
  if (release === null) throw new Error(`${size} bytes are not free`);
  return release;
}

/** Notes in `order` when it has its bytes. */
function takeLater(order: string[], name: string, size: number): Promise<Release> {
  return bytes.take(size).then((release) => {
    order.push(name);
    return release;
  });
}

test('grants no more than its maximum, but always grants small requests', () => {
  taken(HALF);
  const second = taken(HALF);
  expect(bytes.tryTake(HTTP_BYTES_OWN + 1)).toBeNull();
  taken(HTTP_BYTES_OWN);
  second();
  taken(HALF);
});

test('grants an oversized request when nothing else is reserved', () => {
  const release = taken(2 * MAX);
  expect(bytes.tryTake(HTTP_BYTES_OWN + 1)).toBeNull();
  release();
  const small = taken(HTTP_BYTES_OWN + 1);
  expect(bytes.tryTake(2 * MAX)).toBeNull();
  small();
  taken(2 * MAX);
});

test('ignores a second release of the same reservation', () => {
  const first = taken(HALF);
  taken(HALF);
  first();
  first();
  taken(HALF);
  expect(bytes.tryTake(HTTP_BYTES_OWN + 1)).toBeNull();
});

test('serves waiting requests in order, even if a later one would fit first', async () => {
  const order: string[] = [];
  const first = taken(HALF);
  const second = taken(HALF);
  const large = takeLater(order, 'large', MAX);
  const small = takeLater(order, 'small', HALF);
  first();
  expect(bytes.tryTake(HTTP_BYTES_OWN + 1)).toBeNull();
  await jest.advanceTimersByTimeAsync(0);
  expect(order).toEqual([]);
  second();
  (await large)();
  await small;
  expect(order).toEqual(['large', 'small']);
  taken(HALF);
});

test('fails a request that waits too long with BUSY, and then serves the next one', async () => {
  taken(HALF);
  const large = expect(bytes.take(MAX)).rejects.toMatchObject({ code: 'BUSY' });
  await jest.advanceTimersByTimeAsync(HTTP_MEMORY_WAIT_MS_MAX / 2);
  const small = bytes.take(HALF);
  await jest.advanceTimersByTimeAsync(HTTP_MEMORY_WAIT_MS_MAX / 2);
  await large;
  const release = await small;
  release();
  taken(HALF);
});

test('takeWhile waits beyond the timeout for as long as its caller wants the bytes', async () => {
  const release = taken(MAX);
  const waits = bytes.takeWhile(HALF, () => true);
  await jest.advanceTimersByTimeAsync(1.5 * HTTP_MEMORY_WAIT_MS_MAX);
  release();
  await waits;
  let wanted = true;
  const inVain = bytes.takeWhile(MAX, () => wanted);
  wanted = false;
  await jest.advanceTimersByTimeAsync(HTTP_MEMORY_WAIT_MS_MAX);
  await inVain;
  taken(HALF);
});
