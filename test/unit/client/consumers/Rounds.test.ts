import { Blocking } from '../../../../src/client/consumers/Blocking';
import type { SavedWork } from '../../../../src/shared/consumers/records';
import { Recovery } from '../../../../src/client/consumers/Recovery';
import { Rounds } from '../../../../src/client/consumers/Rounds';
import { keyAt, LOCK, partsWith, PREVIOUS, upTo, useFakeTime } from './parts';

useFakeTime();

const ONE_CRASH = { lock: PREVIOUS };
const TWO_CRASHES = { lock: PREVIOUS, otherCalls: 1000 };

/** Takes a lock with the events 1 to 600 unfinished. */
function takeLock(work: SavedWork) {
  const parts = partsWith(upTo(600));
  const [stop, end] = [new AbortController(), new AbortController()];
  const recovery = new Recovery(parts, work);
  const blocking = new Blocking(parts, work.blockMs ?? 0);
  const rounds = new Rounds(
    { ...parts, recovery, blocking, stopping: stop.signal, signal: end.signal },
    work.lock === LOCK,
  );
  /** Returns the events that start at once. */
  const enter = (...events: number[]) => events.filter((index) => rounds.enter(keyAt(index)));
  /** Saves, and returns the events that start then. */
  const save = () => {
    rounds.prepareSave();
    rounds.saved();
    const started: number[] = [];
    for (let key = rounds.takeReady(); key !== undefined; key = rounds.takeReady()) started.push(key.first);
    return started;
  };
  /** Lets a round succeed, and returns its size. */
  const round = () => {
    const started = save();
    for (const index of started) rounds.succeeded(index);
    return started.length;
  };
  return { rounds, blocking, stop, end, enter, save, round };
}

/** Takes the lock, and makes its first save. */
function start(work: SavedWork) {
  const taken = takeLock(work);
  taken.save();
  return taken;
}

describe('a round', () => {
  test('doubles while calls succeed, up to 128 of them', () => {
    const { enter, round } = start(TWO_CRASHES);
    enter(...upTo(600));
    expect(upTo(9).map(round)).toEqual([1, 2, 4, 8, 16, 32, 64, 128, 128]);
  });

  test('does not grow by calls that ran alone, and adds no call to one', () => {
    const { enter, round } = start({ ...TWO_CRASHES, alone: [2, 3] });
    enter(...upTo(20));
    expect(upTo(5).map(round)).toEqual([1, 1, 1, 2, 4]);
  });

  test('of calls that block lists only those that may run at once', () => {
    const { rounds, enter, round } = start({ ...TWO_CRASHES, blockMs: 3000 });
    enter(1, 2, 3);
    round();
    expect(rounds.prepareSave().running).toEqual([2]);
  });

  test('starts only when its save is confirmed', () => {
    const { rounds, enter } = start(TWO_CRASHES);
    enter(1);
    rounds.prepareSave();
    expect(rounds.isReady).toBe(false);
    rounds.saved();
    expect(rounds.isReady).toBe(true);
  });

  test('needs a save when its call ends, although no other waits', () => {
    const { rounds, enter, round } = start(TWO_CRASHES);
    enter(1);
    round();
    expect(rounds.needsSave).toBe(true);
  });

  test('takes the retry of a failed call only after 250 ms', async () => {
    const { rounds, enter, save, round } = start(TWO_CRASHES);
    enter(1, 2);
    round();
    save();
    void rounds.failed(2);
    enter(2);
    await jest.advanceTimersByTimeAsync(249);
    expect(save()).toEqual([]);
    await jest.advanceTimersByTimeAsync(1);
    expect(save()).toEqual([2]);
  });
});

describe('an event that runs alone', () => {
  test('waits for a running call that no save has listed', () => {
    const { rounds, enter, save } = start({ alone: [2] });
    expect([enter(1, 2), save()]).toEqual([[1], []]);
    rounds.succeeded(1);
    expect(save()).toEqual([2]);
  });

  test('causes no more saves while others wait for it', () => {
    const { rounds, enter, save } = start({ alone: [1] });
    enter(1, 2);
    expect([save(), rounds.needsSave]).toEqual([[1], false]);
  });

  test('stays a suspect if the work ends just after its failure', async () => {
    const { rounds, end, enter, save } = start({ alone: [1] });
    enter(1);
    save();
    const failed = rounds.failed(1);
    end.abort();
    await failed;
    expect(rounds.prepareSave().alone).toEqual([1]);
  });
});

describe('after one crash', () => {
  test('a save allows twice the calls since the last one, and at least four for each slot', () => {
    const { rounds, enter } = start(ONE_CRASH);
    const allowed = [64, 100, 1].map((calls) => {
      for (const index of enter(...upTo(calls))) rounds.succeeded(index);
      const { otherCalls } = rounds.prepareSave();
      rounds.saved();
      return otherCalls;
    });
    expect(allowed).toEqual([128, 200, 64]);
  });

  test('a save that allows fewer calls applies before it is confirmed', () => {
    const { rounds, enter, save } = start(ONE_CRASH);
    for (const index of enter(...upTo(64))) rounds.succeeded(index);
    save();
    rounds.prepareSave();
    expect(enter(...upTo(128))).toHaveLength(64);
  });

  test('a call that fails changes the progress, although no save has listed it', async () => {
    const { rounds, enter } = start(ONE_CRASH);
    enter(1);
    const failed = rounds.failed(1);
    await jest.advanceTimersByTimeAsync(250);
    expect(await failed).toBe(true);
  });

  test('a block does not yet limit the concurrency', () => {
    const { rounds, blocking, enter } = start(ONE_CRASH);
    enter(1);
    jest.spyOn(performance, 'now').mockReturnValue(2000);
    rounds.succeeded(1);
    expect(blocking.isLimiting).toBe(false);
  });
});

test('a call of a healthy instance starts at once, and sets no timer', () => {
  expect([start({}).enter(1), jest.getTimerCount()]).toEqual([[1], 0]);
});

test.each(['stop', 'end'] as const)(
  'a save after the %s of the work keeps only the suspects, and the block in whole ms',
  (cause) => {
    const work = start({ ...TWO_CRASHES, alone: [1], blockMs: 300.5 });
    work[cause].abort();
    expect(work.rounds.prepareSave()).toEqual({ alone: [1], blockMs: 301 });
  },
);

describe('a stop after an uncaught exception, before the first save,', () => {
  test('keeps the lock that has begun the consumer, since its calls need no save', () => {
    const { rounds, stop, enter } = takeLock({ lock: LOCK });
    expect(enter(1)).toEqual([1]);
    rounds.exceptionThrown();
    stop.abort();
    expect(rounds.prepareSave()).toEqual({ lock: LOCK });
  });

  test('keeps only the suspects at a later lock, since no call has run', () => {
    const { rounds, stop, enter } = takeLock({ alone: [2] });
    expect(enter(1)).toEqual([]);
    rounds.exceptionThrown();
    stop.abort();
    expect(rounds.prepareSave()).toEqual({ alone: [2] });
  });
});

describe('the save of a stop after an uncaught exception in a round', () => {
  test('lists the call of that moment, and not a later one', () => {
    const { rounds, stop, enter, save } = start(TWO_CRASHES);
    enter(1, 2);
    save();
    rounds.exceptionThrown();
    rounds.succeeded(1);
    expect(save()).toEqual([2]);
    stop.abort();
    rounds.exceptionThrown();
    expect(rounds.prepareSave().running).toEqual([1]);
  });

  test('lists no event that still waited for its save', () => {
    const { rounds, stop, enter } = start(TWO_CRASHES);
    enter(1);
    expect(rounds.prepareSave().running).toEqual([1]);
    rounds.exceptionThrown();
    stop.abort();
    expect(rounds.prepareSave()).toMatchObject({ running: [], otherCalls: 0 });
  });
});
