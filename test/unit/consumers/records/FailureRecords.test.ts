import { FailureRecords } from '../../../../src/consumers/records/FailureRecords';
import { recordKeysOf, type Failure } from '../../../../src/shared/consumers/records';
import { upTo, useFakeTime } from '../backlog/parts';

useFakeTime();

/** Each of 500 events has a stored failure. */
function start(error: string) {
  const failures = new Map(upTo(500).map((index) => [index, { attempts: 1, error }]));
  const stored = new Map<number, Failure | null>(failures);
  const records = new FailureRecords({ keys: recordKeysOf('c'), generation: 'g'.repeat(32) }, stored);
  const fail = (index: number) =>
    failures.set(index, { attempts: (failures.get(index)?.attempts ?? 0) + 1, error });
  const save = () => {
    const writes = records.prepareWrites(failures);
    for (const write of writes) records.written(write);
    return writes;
  };
  /** Lets all fail, and saves. Returns the number of writes. */
  const failAll = () => (upTo(500).forEach(fail), save().length);
  const useUpBudget = () => expect(upTo(20).map(failAll).at(-1)).toBe(0);
  return { failures, stored, records, fail, save, failAll, useUpBudget };
}

test('500 short errors are all written: 30 times at once, and then every five minutes', () => {
  const { failAll } = start('Error: no such mailbox');
  const counts = upTo(300).map((round) => {
    if (round > 30) jest.advanceTimersByTime(300_000);
    return failAll();
  });
  expect(new Set(counts)).toEqual(new Set([500]));
});

test.each(['x', '語'])(
  '500 errors of 1,000 %s take at most 40 MB a day, also after a quiet week',
  (letter) => {
    const { fail, save } = start(letter.repeat(1000));
    let bytes = 0;
    save();
    jest.advanceTimersByTime(7 * 86_400_000);
    for (let round = 0; round < 288; round++) {
      upTo(500).forEach(fail);
      for (const { log } of save()) bytes += Buffer.byteLength(log.key + log.value);
      jest.advanceTimersByTime(300_000);
    }
    expect(Math.round(bytes / 1e6)).toBe(39);
  },
);

test('the end of a failure is written only once', () => {
  const { failures, save } = start('down');
  failures.delete(7);
  expect([save().length, save().length]).toEqual([1, 0]);
});

describe('without a budget', () => {
  test('a new failure and the end of an old one are still written', () => {
    const { failures, fail, save, useUpBudget } = start('x'.repeat(1000));
    useUpBudget();
    fail(501);
    failures.delete(7);
    expect(save().map(({ index, log }) => [index, log.kv])).toEqual([
      [7, 'delete'],
      [501, 'put'],
    ]);
  });

  test('a new failure does not delay the repeated ones', () => {
    const { records, fail, save, useUpBudget } = start('x'.repeat(1000));
    useUpBudget();
    const { dueAt } = records;
    fail(501);
    save();
    expect([save(), records.dueAt]).toEqual([[], dueAt]);
  });

  test('a failure that replaces a pair of no use is still written', () => {
    const { stored, fail, save, useUpBudget } = start('x'.repeat(1000));
    useUpBudget();
    stored.set(501, null);
    fail(501);
    expect(save().map(({ index }) => index)).toEqual([501]);
  });

  test('repeated failures take turns, each when it is due', () => {
    const { records, fail, save, useUpBudget } = start('x'.repeat(1000));
    useUpBudget();
    const written = upTo(500).flatMap(() => {
      jest.advanceTimersByTime(Math.ceil(records.dueAt - performance.now()));
      const indexes = save().map(({ index }) => index);
      indexes.forEach(fail);
      return indexes;
    });
    expect(written.sort((one, other) => one - other)).toEqual(upTo(500));
  });

  test('a refill lets all be written, and none is due then', () => {
    const { records, save, useUpBudget } = start('x'.repeat(1000));
    useUpBudget();
    records.refillBudget();
    expect([save().length, records.dueAt]).toEqual([500, Infinity]);
  });
});

test('writes that a full store refuses use no budget', () => {
  const { failures, records, fail, save } = start('x'.repeat(1000));
  upTo(500).forEach(fail);
  for (let refusal = 0; refusal < 20; refusal++) records.prepareWrites(failures);
  expect(save()).toHaveLength(500);
});
