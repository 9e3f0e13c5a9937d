import type { LogContent } from '../../../../src/client/appends/appendRequests';
import { RequestError } from '../../../../src/shared/requestErrors';
import { FailureRecords } from '../../../../src/client/consumers/FailureRecords';
import type { Failure } from '../../../../src/shared/consumers/records';
import type { Rounds } from '../../../../src/client/consumers/Rounds';
import { Saves } from '../../../../src/client/consumers/Saves';
import { FAILED, keyAt, partsWith, upTo, useFakeTime } from './parts';
import { block, never, outcomeOf } from './TestedNode';

useFakeTime();

function start(behindKeys = 100, stored = new Map<number, Failure | null>()) {
  const parts = partsWith(upTo(behindKeys));
  const { backlog, store } = parts;
  const written: string[] = [];
  const write = ({ key }: LogContent) => written.push(key.slice(key.indexOf('#') + 1));
  const commit = jest.fn(() => Promise.resolve(1));
  Object.assign(store, { transact: (_: unknown, work: (tx: object) => void) => (work({ write }), commit()) });
  const rounds = {
    allowsAnyCalls: true,
    needsSave: false,
    prepareSave: () => ({}),
    saved: (): void => void (rounds.needsSave = false),
  };
  const { signal } = new AbortController();
  const failures = new FailureRecords(parts.settings, 'g', stored);
  const saves = new Saves({ ...parts, rounds: rounds as unknown as Rounds }, failures, signal);
  const run = outcomeOf(saves.run(signal));
  const finish = (index: number, { usesTx = false } = {}) => {
    const key = keyAt(index);
    if (usesTx) backlog.beginCommit(key);
    saves.eventDone(key);
    backlog.close(key);
    backlog.behind.delete(key.hash);
  };
  const askForRound = () => {
    rounds.needsSave = true;
    saves.roundsChanged();
  };
  /** Lets time pass, and returns the names of the records that were sent meanwhile. */
  const writesIn = async (ms: number) => {
    await jest.advanceTimersByTimeAsync(ms);
    return written.splice(0);
  };
  return { saves, run, failures, backlog, rounds, commit, finish, askForRound, writesIn };
}

describe('a finished event', () => {
  test.each([
    [15, 'progress'],
    [16, 'marks'],
  ])('with %d other keys behind is saved in the %s', async (others, record) => {
    const { finish, writesIn } = start(others + 1);
    finish(2);
    expect(await writesIn(20)).toEqual([record]);
  });

  test('is saved in the progress if it has held retention back, and the next one in a mark', async () => {
    const { finish, writesIn } = start();
    finish(1);
    expect(await writesIn(20)).toEqual(['progress']);
    finish(3);
    expect(await writesIn(1000)).toEqual(['marks']);
  });

  test('is saved in the progress if it has failed before', async () => {
    const { backlog, finish, writesIn } = start();
    backlog.failures.set(2, FAILED);
    finish(2);
    expect(await writesIn(20)).toEqual(['progress']);
  });

  test('is saved in the progress after a crash', async () => {
    const { rounds, finish, writesIn } = start();
    rounds.allowsAnyCalls = false;
    finish(2);
    expect(await writesIn(20)).toEqual(['progress']);
  });

  test('that has committed its own mark causes only one save, after 28 s', async () => {
    const { finish, writesIn } = start();
    finish(2, { usesTx: true });
    expect(await writesIn(28_019)).toEqual([]);
    expect(await writesIn(1)).toEqual(['progress']);
    expect(await writesIn(60_000)).toEqual([]);
  });
});

test.each([
  ['is sent if a full store has refused the mark before it', 'STORE_FULL', 'resolved'],
  ['fails if the mark before it may still arrive', 'UNKNOWN_OUTCOME', 'UNKNOWN_OUTCOME lost'],
] as const)('a handler’s commit %s', async (_, code, outcome) => {
  const { saves, run, commit, finish, writesIn } = start();
  commit.mockRejectedValueOnce(new RequestError(code, 'lost'));
  finish(2);
  expect(await writesIn(20)).toEqual(['marks']);
  const wait = outcomeOf(Promise.resolve(saves.commitBegins(keyAt(3))));
  await writesIn(0);
  expect([wait.outcome, run.outcome]).toEqual([outcome, code === 'STORE_FULL' ? 'open' : outcome]);
});

describe('the save of a round', () => {
  test('waits for a timer, so that an unhandled rejection ends the process first', async () => {
    const { commit, askForRound, writesIn } = start();
    askForRound();
    for (let microtask = 0; microtask < 100; microtask++) await Promise.resolve();
    expect(commit).not.toHaveBeenCalled();
    expect(await writesIn(1)).toEqual(['progress']);
  });

  test('does not delay the save of the next finished event', async () => {
    const { finish, askForRound, writesIn } = start();
    askForRound();
    await writesIn(1);
    finish(1);
    expect(await writesIn(20)).toEqual(['progress']);
  });

  test('does not refill the budget of repeated failures', async () => {
    const { failures, askForRound, writesIn } = start();
    const refill = jest.spyOn(failures, 'refillBudget');
    askForRound();
    expect(await writesIn(1)).toEqual(['progress']);
    expect(refill).not.toHaveBeenCalled();
  });

  test('is repeated only after a second, if the store is full', async () => {
    const { commit, askForRound, writesIn } = start();
    commit.mockRejectedValueOnce(new RequestError('STORE_FULL', 'no space'));
    askForRound();
    expect(await writesIn(999)).toEqual(['progress']);
    expect(await writesIn(2)).toEqual(['progress']);
  });
});

test('a save is late after a second, also if a block has kept all timers from firing', async () => {
  const { saves, commit, finish, writesIn } = start();
  commit.mockImplementationOnce(never);
  finish(1);
  await writesIn(20);
  block(999);
  expect(saves.isStuck).toBe(false);
  block(1);
  expect(saves.isStuck).toBe(true);
});

test('a stored failure whose event no longer fails is deleted at the start, without any other change', async () => {
  const { writesIn } = start(100, new Map([[200, FAILED]]));
  expect(await writesIn(20)).toEqual(['failing/200']);
});
