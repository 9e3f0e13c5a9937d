import { READERS_REPORT_MS, READERS_REPORT_VALID_MS } from '../../../../src/limits/replication';
import { LogBus } from './LogBus';

/** The commitIndexes that the leader sent in messages of their own. */
const commits = (bus: LogBus): (readonly [string, number])[] =>
  bus.sent.flatMap(({ to, message }) =>
    message.type === 'commit' ? [[to, message.commitIndex] as const] : [],
  );

describe('a follower whose user waits for an entry', () => {
  test('gets the commitIndex at once, in one message', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    bus.propose('a', 1, 'value', 'c');
    bus.log('a').flush(bus.now);
    expect(commits(bus)).toEqual([]);
    bus.deliver();
    bus.log('a').flush(bus.now);
    expect(commits(bus)).toEqual([['c', 2]]);
    expect(bus.names.map((name) => bus.log(name).localLog.commitIndex)).toEqual([2, 1, 2]);
  });

  test('learns the commitIndex with the next tick if that message is lost', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    bus.lostTypes.add('commit');
    bus.propose('a', 1, 'value', 'c');
    bus.settle('a');
    expect(bus.log('c').localLog.commitIndex).toBe(2);
  });

  test('gets none for an entry that no quorum has on disk', () => {
    const bus = new LogBus(['a', 'b', 'c', 'd', 'e']);
    bus.elect('a', 1);
    bus.lostTypes.add('appended');
    bus.propose('a', 1, 'value', 'e');
    bus.settle('a');
    expect(commits(bus)).toEqual([]);
    expect(bus.log('e').localLog.commitIndex).toBe(1);
  });

  test('is needed, and sent its few entries at once', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    const before = ['b', 'c'].map((name) => bus.entriesSentTo(name));
    bus.propose('a', 1, 'value', 'c');
    bus.log('a').flush(bus.now);
    expect(['b', 'c'].map((name, nth) => bus.entriesSentTo(name) - (before[nth] ?? 0))).toEqual([0, 1]);
  });
});

describe('a follower with live readers', () => {
  /** The commitIndexes of all nodes after one more entry, without a tick. */
  function afterOneMore(bus: LogBus, nonce: number): number[] {
    bus.deliver();
    bus.propose('a', nonce);
    bus.log('a').flush(bus.now);
    bus.deliver();
    return bus.names.map((name) => bus.log(name).localLog.commitIndex);
  }

  test('gets entries and commitIndex at once, even if no quorum needs it; other followers do not', () => {
    const bus = new LogBus(['a', 'b', 'c', 'd', 'e']);
    bus.elect('a', 1);
    for (const name of ['c', 'd', 'e']) bus.log(name).reportReaders(bus.now);
    expect(afterOneMore(bus, 1)).toEqual([2, 1, 2, 2, 2]);
  });

  test('is treated as any other once its last report is too old', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    bus.log('c').reportReaders(bus.now);
    bus.deliver();
    bus.log('a').tick((bus.now += READERS_REPORT_VALID_MS));
    expect(afterOneMore(bus, 1)).toEqual([2, 1, 2]);
    bus.now += 1;
    bus.settle('a');
    expect(afterOneMore(bus, 2)).toEqual([3, 2, 2]);
  });

  test('reports them once in each period, and at once to a new leader', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    for (const ms of [0, READERS_REPORT_MS - 1, READERS_REPORT_MS]) bus.log('c').reportReaders(ms);
    bus.elect('b', 2);
    bus.log('c').reportReaders(READERS_REPORT_MS);
    expect(bus.sent.filter(({ message }) => message.type === 'readers').map(({ to }) => to)).toEqual([
      'a',
      'a',
      'b',
    ]);
  });
});
