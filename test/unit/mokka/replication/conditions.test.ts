import { LOG_LIMITS } from '../../../../src/mokka/context';
import { LogBus } from './LogBus';
import { votersOf } from './votersOf';

let bus: LogBus;

beforeEach(() => {
  bus = new LogBus(['a', 'b', 'c']);
  bus.elect('a', 1, ['b', 'c']);
});

/** A push that is to be appended only behind a log. */
const proposeBehind = (ifLast: number, nonce: number, leader = 'a'): ReturnType<LogBus['propose']> =>
  bus.propose(leader, nonce, `value ${nonce}`, null, ifLast);

test('ifLast is 0 for the first log, and then the last log’s index, whether that is committed or not', () => {
  const outcomes = [proposeBehind(0, 1), proposeBehind(1, 2), proposeBehind(2, 3)];
  bus.settle('a');
  expect(outcomes.map(({ committed }) => committed[0]?.logNumber)).toEqual([1, 2, 3]);
});

test('a push whose ifLast names another log is not appended, and its refusal waits for the commit of the last entry', () => {
  bus.propose('a', 1);
  bus.settle('a');
  const { lastIndex } = bus.log('a').localLog;
  expect(proposeBehind(0, 2)).toMatchObject({ failed: [{ lastLogNumber: 1, checkedAtIndex: lastIndex }] });
  expect(bus.log('a').localLog.lastIndex).toBe(lastIndex);
  bus.propose('a', 3);
  expect(proposeBehind(1, 4)).toMatchObject({
    failed: [{ lastLogNumber: 2, checkedAtIndex: lastIndex + 1 }],
  });
});

test('a push whose ifLast is beyond the log is refused only with a quorum’s confirmation, and makes no entry', () => {
  bus.propose('a', 1);
  bus.settle('a');
  const { lastIndex } = bus.log('a').localLog;
  for (const ifLast of [2, 3])
    expect(proposeBehind(ifLast, ifLast).failed).toEqual([
      { lastLogNumber: 1, checkedAtIndex: lastIndex, needsQuorum: true },
    ]);
  bus.settle('a');
  expect(bus.log('a').localLog).toMatchObject({ lastIndex, committedLogNumber: 1 });
  expect(proposeBehind(1, 4).failed).toEqual([]);
});

test('the retry of a push that was appended is a success, wherever the log ends now', () => {
  const first = proposeBehind(0, 1);
  expect(proposeBehind(0, 1)).toMatchObject({ failed: [], refused: [] });
  bus.settle('a');
  bus.propose('a', 2);
  bus.settle('a');
  const again = proposeBehind(0, 1);
  expect(again.committed).toEqual(first.committed);
});

describe('a push that names the last log of its key', () => {
  const propose = (
    nonce: number,
    key: string,
    ifKeyLast: number | null = null,
  ): ReturnType<LogBus['propose']> =>
    bus.propose('a', nonce, `value ${nonce}`, null, null, { key, ifKeyLast });

  test('is appended, whatever logs of other keys came, saved or not', () => {
    const outcomes = [propose(1, 'x', 0), propose(2, 'y', 0), propose(3, 'x', 1)];
    bus.settle('a');
    outcomes.push(propose(4, 'y', 2), propose(5, 'z', 0), propose(6, 'x', 3));
    bus.settle('a');
    expect(outcomes.map(({ committed }) => committed[0]?.logNumber)).toEqual([1, 2, 3, 4, 5, 6]);
  });

  test('is refused with the key’s last log if that is another one', () => {
    propose(1, 'x');
    propose(2, 'y');
    propose(3, 'x');
    bus.settle('a');
    const { lastIndex: checkedAtIndex } = bus.log('a').localLog;
    expect(propose(4, 'x', 0).failed).toEqual([{ lastLogNumber: 3, checkedAtIndex }]);
    expect(propose(5, 'x', 1).failed).toEqual([{ lastLogNumber: 3, checkedAtIndex }]);
    expect(propose(6, 'x', 3)).toMatchObject({ failed: [] });
    expect(propose(7, 'x', 3).failed).toEqual([{ lastLogNumber: 4, checkedAtIndex: checkedAtIndex + 1 }]);
  });

  test('needs a quorum’s confirmation for its refusal if the key’s last log is an earlier one, or none', () => {
    propose(1, 'x');
    bus.settle('a');
    const { lastIndex } = bus.log('a').localLog;
    const needsQuorum = true;
    expect(propose(2, 'x', 2).failed).toEqual([{ lastLogNumber: 1, checkedAtIndex: lastIndex, needsQuorum }]);
    expect(propose(3, 'y', 1).failed).toEqual([{ lastLogNumber: 0, checkedAtIndex: lastIndex, needsQuorum }]);
    expect(bus.log('a').localLog.lastIndex).toBe(lastIndex);
  });

  test('needs a quorum’s confirmation for its refusal if all logs of the key are trimmed', () => {
    for (const nonce of [1, 2, 3]) propose(nonce, 'x');
    bus.settle('a');
    const { localLog } = bus.log('a');
    bus.leader('a').proposeTrim(localLog.indexOfCommitted(2));
    bus.settle('a');
    localLog.trim(localLog.lastIndex);
    const { lastIndex } = localLog;
    const forgotten = { lastLogNumber: 2, isTrimmed: true, checkedAtIndex: lastIndex, needsQuorum: true };
    for (const ifKeyLast of [0, 1, 3]) expect(propose(4, 'y', ifKeyLast).failed).toEqual([forgotten]);
    expect(propose(4, 'x', 2).failed).toMatchObject([{ lastLogNumber: 3 }]);
    expect(localLog).toMatchObject({ commitIndex: lastIndex, lastIndex });
    expect(propose(5, 'y', 2)).toMatchObject({ failed: [], refused: [] });
    expect(propose(6, 'y', 2).failed).toMatchObject([{ lastLogNumber: 4 }]);
  });

  test.each([true, false])(
    'is appended if it names the floor, also for a key that was searched before (the leader has carried out the trim: %p)',
    (isCarriedOut) => {
      for (const nonce of [1, 2, 3]) propose(nonce, nonce === 3 ? 'z' : 'x');
      bus.settle('a');
      const { localLog } = bus.log('a');
      expect(propose(4, 'x', 1).failed).toMatchObject([{ lastLogNumber: 2 }]);
      expect(propose(5, 'y', 1).failed).toMatchObject([{ lastLogNumber: 0 }]);
      bus.settle('a');
      bus.leader('a').proposeTrim(localLog.indexOfCommitted(3));
      bus.settle('a');
      if (isCarriedOut) localLog.trim(localLog.lastIndex);
      expect(localLog.floor.logNumber).toBe(isCarriedOut ? 3 : 0);
      expect(propose(6, 'x', 4).failed).toMatchObject([{ lastLogNumber: 3, isTrimmed: true }]);
      for (const [at, key] of ['x', 'y', 'z'].entries())
        expect(propose(7 + at, key, 3)).toMatchObject({ failed: [], refused: [] });
      expect(propose(10, 'x', 3).failed).toMatchObject([{ lastLogNumber: 4 }]);
    },
  );

  test('is refused by a staged log of a key beyond ASCII', () => {
    propose(1, 'ключ');
    expect(propose(2, 'ключ', 0).failed).toMatchObject([{ lastLogNumber: 1 }]);
  });

  test('waits while the leader searches for older trims', () => {
    const search = jest.spyOn(bus.log('a').localLog.readBack, 'findOlderTrims').mockReturnValueOnce(false);
    propose(1, 'x', 0);
    expect(search).toHaveLastReturnedWith(true);
  });

  test('succeeds again when it is retried after a success', () => {
    const first = propose(1, 'x', 0);
    bus.settle('a');
    propose(2, 'x');
    bus.settle('a');
    expect(propose(1, 'x', 0).committed).toEqual(first.committed);
  });

  test('is checked by a new search once the node leads again, since the log may have changed', () => {
    propose(1, 'x');
    bus.settle('a');
    propose(2, 'x', 1);
    bus.elect('b', 2);
    bus.settle('b');
    bus.elect('a', 3);
    bus.settle('a');
    expect(propose(3, 'x', 1)).toMatchObject({ failed: [] });
  });
});

describe('a log that remembers eight entries, of twelve pushes', () => {
  beforeEach(() => {
    bus = new LogBus(['a'], { ...LOG_LIMITS, REMEMBERED_PUSHES_MAX: 8 });
    bus.elect('a', 1);
    for (let nonce = 1; nonce <= 12; nonce++) bus.propose('a', nonce);
    bus.settle('a');
  });

  test('recognises the oldest remembered push, and does not check its condition again', () => {
    expect(proposeBehind(0, 5)).toMatchObject({ failed: [], refused: [], committed: [{ logNumber: 5 }] });
  });

  test('does not check the condition of a push that it may have forgotten', () => {
    expect(proposeBehind(0, 4)).toMatchObject({ failed: [], refused: ['STALE_NONCE'] });
  });

  test('returns NO_LEADER while it still reads back older pushes after a start', () => {
    bus.start('a', bus.store('a'), '2'.repeat(16));
    bus.log('a').lead(2, votersOf([]));
    expect(proposeBehind(0, 12).refused).toEqual(['NO_LEADER']);
    bus.log('a').tick(bus.now);
    expect(proposeBehind(0, 12)).toMatchObject({ failed: [], refused: [] });
    expect(proposeBehind(0, 4).refused).toEqual(['STALE_NONCE']);
  });
});
