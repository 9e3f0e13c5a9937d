import type { TransactionLog } from '../../../../src/api';
import { Wait } from '../../../../src/consumers/backlog/BehindKey';
import { RecordWrites } from '../../../../src/consumers/backlog/RecordWrites';
import { Saves } from '../../../../src/consumers/backlog/Saves';
import type { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { REWRITE_BYTES_A_SECOND } from '../../../../src/limits/work';
import { recordKeysOf } from '../../../../src/shared/consumers/records';
import { RequestError } from '../../../../src/shared/requestErrors';
import { backlogOf, upTo, useFakeTime } from './parts';

useFakeTime();

function start() {
  const backlog = backlogOf(Object.fromEntries(upTo(100).map((index) => [`k${index}`, index])));
  const written: string[] = [];
  const commit = jest.fn(() => Promise.resolve());
  const store = {
    ...{
      name: 'c',
      keys: recordKeysOf('c'),
      generation: 'g',
      position: 0,
      events: { keys: { waiting: '#' } },
    },
    allRecords: { count: 0, bytes: 0, countMax: Infinity, bytesMax: Infinity },
    write: (logs: TransactionLog[]) => {
      written.push(...logs.map(({ key, kv }) => (kv === 'put' ? '' : '-') + key.replace(/.*#/, '')));
      return commit();
    },
  } as unknown as RecordStore;
  const writes = new RecordWrites(store, backlog);
  const saves = new Saves({ store, backlog, writes, signal: new AbortController().signal });
  const resultsSaved = jest.fn();
  const end = jest.fn();
  void saves.run(
    {
      resultsSaving: () => resultsSaved,
      progressSaving: () => ({ fields: {}, saved: jest.fn() }),
      saveEnded: jest.fn(),
    },
    end,
  );
  const finish = (index: number) => {
    saves.eventsDone();
    const key = backlog.keyAt(index);
    if (key !== undefined) backlog.resume(key, Infinity);
  };
  const fail = (index: number, attempts: number, error = 'down') => {
    const key = backlog.keyAt(index);
    if (key === undefined) throw new Error('no key');
    key.wait = new Wait(key, 'failing', attempts, 7, error);
    saves.waitChanged(key, attempts > 1);
  };
  /** Lets time pass, and returns the names of the records that were sent meanwhile. */
  const writesIn = async (ms: number) => {
    await jest.advanceTimersByTimeAsync(ms);
    return written.splice(0);
  };
  return { saves, end, writes, commit, resultsSaved, finish, fail, writesIn };
}

describe('the record of a waiting event', () => {
  test('is put before the progress, replaced without one, and deleted before one', async () => {
    const { fail, finish, writesIn } = start();
    fail(2, 1);
    expect(await writesIn(20)).toEqual(['k2/2/failing/1/7', 'progress']);
    fail(2, 2);
    expect(await writesIn(1000)).toEqual(['k2/2/failing/2/7', '-k2/2/failing/1/7']);
    finish(2);
    expect(await writesIn(1000)).toEqual(['-k2/2/failing/2/7', 'progress']);
  });

  test('is sent again if the store has refused it', async () => {
    const { fail, commit, writesIn } = start();
    commit.mockRejectedValueOnce(new RequestError('STORE_FULL', 'no space'));
    fail(2, 1);
    expect(await writesIn(1020)).toEqual(['k2/2/failing/1/7', 'k2/2/failing/1/7', 'progress']);
  });

  test('is replaced in its turn when the budget is used up, and a new one does not wait', async () => {
    const { fail, writesIn } = start();
    const long = 'x'.repeat(100 * REWRITE_BYTES_A_SECOND - 100);
    for (const index of [1, 2]) fail(index, 1);
    for (let attempts = 2; attempts < 200; attempts++) {
      await writesIn(1000);
      fail(1, attempts, long);
    }
    await writesIn(1000);
    fail(2, 2, long);
    fail(3, 1);
    expect(await writesIn(1000)).toEqual(['k3/3/failing/1/7', 'progress']);
    const puts = (await writesIn(200_000)).filter((key) => !key.startsWith('-'));
    expect(puts).toEqual(['k1/1/failing/199/7', 'k2/2/failing/2/7']);
  });
});

describe('a finished event', () => {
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
    const { saves, writes } = start();
    const refill = jest.spyOn(writes, 'refillBudget');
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
    const { saves, end, commit } = start();
    commit.mockRejectedValueOnce(new RequestError('UNKNOWN_OUTCOME', 'lost'));
    expect([await saves.now(), end.mock.calls]).toMatchObject([false, [[{ message: 'lost' }]]]);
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
