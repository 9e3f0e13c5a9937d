import { Eraser } from '../../../../src/mokka/erasure/Eraser';
import type { ErasureStep } from '../../../../src/storage/LogStore';

const NOTHING = (): void => undefined;

beforeEach(() => jest.useFakeTimers({ now: 0 }));
afterEach(() => jest.useRealTimers());

/** The number of steps in each of the first turns, and the ms between those turns. A step takes 0.25 ms. */
function turnsOf(result: ErasureStep, isAppending: boolean, count: number) {
  const [steps, pauses]: [number[], number[]] = [[], []];
  const log = { lastIndex: 0, orders: { isHiding: true, lastCommitted: 0 } };
  let workedMs = 0;
  const step = (): ErasureStep => {
    workedMs += 0.25;
    return result;
  };
  new Eraser({
    store: {
      commitIndex: 0,
      place: 'here',
      erasure: { orders: [], doneTo: 0, isDue: true, problem: null, step },
    },
    log: log as never,
    clock: { now: () => workedMs },
    logger: { error: NOTHING, warn: NOTHING, info: NOTHING, debug: NOTHING, trace: NOTHING },
    step: (work) => {
      const before = workedMs;
      if (isAppending) log.lastIndex++;
      work();
      steps.push((workedMs - before) / 0.25);
    },
    onChange: NOTHING,
  }).tick();
  jest.runOnlyPendingTimers();
  while (steps.length <= count) {
    const before = Date.now();
    jest.runOnlyPendingTimers();
    pauses.push(Date.now() - before);
  }
  return { steps: steps.slice(0, count), pauses };
}

test('an eraser works in turns of a ms, without pauses while nothing is appended', () => {
  const pause = jest.spyOn(globalThis, 'setTimeout');
  expect([turnsOf('worked', false, 2).steps, pause.mock.calls]).toEqual([[4, 4], []]);
  pause.mockRestore();
});

test('an eraser takes a ninth of the time while entries are appended', () => {
  expect(turnsOf('worked', true, 2)).toEqual({ steps: [4, 4], pauses: [8, 8] });
});

test('an eraser that waits for the disk looks ever more rarely, up to a limit', () => {
  expect(turnsOf('wait', false, 8).pauses).toEqual([1, 2, 4, 8, 16, 32, 64, 64]);
});
