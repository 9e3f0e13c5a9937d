import {
  EVENT_LOOP_SAMPLE_MS,
  EVENT_LOOP_WINDOW_MS,
  EventLoopDelay,
} from '../../../src/metrics/EventLoopDelay';

const BLOCKED_MS = 20 * EVENT_LOOP_SAMPLE_MS;

let delay: EventLoopDelay;
/** Since the beginning, as the monitor sees it: windows are over when a test says so. */
let windowMs: number;
let begunAt: bigint;

beforeEach(() => {
  windowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => windowMs);
  begunAt = process.hrtime.bigint();
  delay = new EventLoopDelay();
});
afterEach(() => {
  jest.restoreAllMocks();
  delay.close();
});

function passedMs(): number {
  return Number(process.hrtime.bigint() - begunAt) / 1e6;
}

function read(of = delay): Record<string, number> {
  return Object.fromEntries(
    of.samples().map(({ suffix, labels, value }) => [suffix ?? labels?.['quantile'] ?? '', Number(value)]),
  );
}

/** Resolves when the event loop was sampled once more. */
async function sampled(): Promise<void> {
  const before = read()['_count'] ?? 0;
  while ((read()['_count'] ?? 0) <= before) await new Promise((resolve) => setTimeout(resolve, 1));
}

function block(): void {
  const end = passedMs() + BLOCKED_MS;
  while (passedMs() < end);
}

test('all values are 0 before the first sample', () => {
  const unused = new EventLoopDelay();
  expect(read(unused)).toEqual({ 0.5: 0, 0.99: 0, 1: 0, _sum: 0, _count: 0 });
  unused.close();
});

test('a blocked event loop is reported with the length of its delay', async () => {
  await sampled();
  block();
  await sampled();
  const { 1: longest = NaN, _sum: sum = NaN } = read();
  // Between two requested samples there is no delay.
  expect(longest).toBeGreaterThan((BLOCKED_MS - EVENT_LOOP_SAMPLE_MS - 2) / 1000);
  expect(sum).toBeGreaterThan((BLOCKED_MS - EVENT_LOOP_SAMPLE_MS - 2) / 1000);
  expect(sum).toBeLessThan(passedMs() / 1000);
});

test('quantiles are reset after their window, while sum and count keep growing', async () => {
  await sampled();
  block();
  await sampled();
  windowMs = EVENT_LOOP_WINDOW_MS - 1;
  const reported = read();
  expect(read()).toEqual(reported);
  windowMs++;
  expect(read()).toEqual(reported);
  expect(read()).toEqual({ 0.5: 0, 0.99: 0, 1: 0, _sum: reported['_sum'], _count: reported['_count'] });
});
