import type { TransactionLog } from '../../../../src/api';
import { Saves } from '../../../../src/consumers/backlog/Saves';
import { FailureRecords } from '../../../../src/consumers/records/FailureRecords';
import type { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { recordKeysOf, type Failure } from '../../../../src/shared/consumers/records';
import { RequestError } from '../../../../src/shared/requestErrors';
import { backlogOf, FAILED, upTo, useFakeTime } from './parts';

useFakeTime();

function start(behindKeys = 100, stored = new Map<number, Failure | null>()) {
  const backlog = backlogOf(Object.fromEntries(upTo(behindKeys).map((index) => [`k${index}`, index])));
  const written: string[] = [];
  const commit = jest.fn(() => Promise.resolve());
  const keys = recordKeysOf('c');
  const store = {
    ...{ name: 'c', keys, generation: 'g', position: 0, markOf: () => ({ key: keys.marks }) },
    write: (logs: TransactionLog[]) => (
      written.push(...logs.map(({ key }) => key.replace(/.*#/, ''))),
      commit()
    ),
  } as unknown as RecordStore;
  const failures = new FailureRecords(store, stored);
  const saves = new Saves({ store, backlog, signal: new AbortController().signal }, failures);
  const resultsSaved = jest.fn();
  const run = saves.run({
    resultsSaving: () => resultsSaved,
    progressSaving: () => ({ fields: {}, saved: jest.fn() }),
    saveEnded: jest.fn(),
  });
  const finish = (index: number) => {
    saves.eventsDone(`k${index}`, index, backlog.failures.has(index));
    for (const key of backlog.behind.values()) if (key.first === index) backlog.resume(key, Infinity);
  };
  /** Lets time pass, and returns the names of the records that were sent meanwhile. */
  const writesIn = async (ms: number) => {
    await jest.advanceTimersByTimeAsync(ms);
    return written.splice(0);
  };
  return { saves, run, failures, backlog, commit, resultsSaved, finish, writesIn };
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
    backlog.failures.delete(2);
    expect(await writesIn(20)).toEqual(['progress']);
  });

  test('that a mark has saved causes only one more save, after 28 s', async () => {
    const { finish, writesIn } = start();
    finish(2);
    expect(await writesIn(28_019)).toEqual(['marks']);
    expect(await writesIn(1)).toEqual(['progress']);
    expect(await writesIn(60_000)).toEqual([]);
  });

  test('counts as saved for its worker only when a write is stored', async () => {
    const { commit, resultsSaved, finish, writesIn } = start();
    commit.mockRejectedValueOnce(new RequestError('STORE_FULL', 'no space'));
    finish(2);
    await writesIn(20);
    expect(resultsSaved).not.toHaveBeenCalled();
    await writesIn(1000);
    expect(resultsSaved).toHaveBeenCalledTimes(1);
  });
});

describe('a save that is awaited', () => {
  test('waits for no interval, and does not delay the save of the next finished event', async () => {
    const { saves, finish, writesIn } = start();
    expect([await saves.now(), await saves.now(), await writesIn(0)]).toEqual([
      true,
      true,
      ['progress', 'progress'],
    ]);
    finish(1);
    expect(await writesIn(20)).toEqual(['progress']);
  });

  test('does not refill the budget of repeated failures', async () => {
    const { saves, failures } = start();
    const refill = jest.spyOn(failures, 'refillBudget');
    await saves.now();
    expect(refill).not.toHaveBeenCalled();
  });

  test('is repeated only after a second, if the store is full', async () => {
    const { saves, commit, writesIn } = start();
    commit.mockRejectedValueOnce(new RequestError('STORE_FULL', 'no space'));
    expect([await saves.now(), await writesIn(999)]).toEqual([false, ['progress']]);
    expect(await writesIn(2)).toEqual(['progress']);
  });

  test('ends all saves if it may still be stored', async () => {
    const { saves, run, commit } = start();
    commit.mockRejectedValueOnce(new RequestError('UNKNOWN_OUTCOME', 'lost'));
    const saved = saves.now();
    await expect(run).rejects.toThrow('lost');
    expect(await saved).toBe(false);
  });
});

test('a save is late after a second', async () => {
  const { saves, commit, finish, writesIn } = start();
  commit.mockReturnValueOnce(new Promise(jest.fn()));
  finish(1);
  await writesIn(20 + 999);
  expect(saves.isStuck).toBe(false);
  await writesIn(1);
  expect(saves.isStuck).toBe(true);
});

test('a stored failure whose event no longer fails is deleted at the start, without any other change', async () => {
  const { writesIn } = start(100, new Map([[200, FAILED]]));
  expect(await writesIn(20)).toEqual(['failing/200']);
});
