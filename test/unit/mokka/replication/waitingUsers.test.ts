import { PROCESS_MET_MS_MIN, READERS_REPORT_MS, READERS_REPORT_VALID_MS } from '../../../../src/limits';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { hashAt, LogBus, run } from './LogBus';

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

describe('the commitIndex that a leader of release 0.2.0 sends ahead of time', () => {
  test('counts for no entry until the follower has all of them on disk (Raft, 5.4.2)', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    // An entry of term 1 on a and b, which nobody knows to be committed.
    bus.lostTypes.add('appended');
    bus.propose('a', 1);
    bus.settle('a');
    bus.log('b').follow(2, 'a');
    const previousHash = hashAt(bus, 'b', 2);
    const matches = {
      previousIndex: 2,
      previousTerm: 1,
      previousHash,
      floorLogNumber: null,
      commitIndex: 1,
      entries: [],
    };
    bus.log('b').receive('a', { type: 'append', term: 2, epoch: 1, ...matches }, bus.now);
    bus.log('b').receive('a', { type: 'commit', term: 2, commitIndex: 3 }, bus.now);
    expect(bus.log('b').localLog.commitIndex).toBe(1);
  });

  test('does not count for a follower that is no voter', () => {
    const bus = new LogBus(['a', 'b', 'c']);
    bus.elect('a', 1);
    bus.start('c', new MemoryLogStore(), run(2));
    bus.log('c').follow(1, 'a');
    bus.leader('a').lost('c');
    bus.leader('a').heard('c', run(2), bus.now + PROCESS_MET_MS_MIN);
    bus.lostTypes.add('readmit');
    bus.deliver();
    bus.propose('a', 1);
    bus.settle('a');
    expect(bus.store('c').membership).toBe('rejoining');
    // Nobody acknowledges this entry, so it is not committed.
    bus.cut.add('b>a').add('c>a');
    bus.propose('a', 2, 'value', 'c');
    bus.settle('a');
    expect(commits(bus)).toEqual([]);
    const { last, commitIndex } = bus.log('c').localLog;
    expect(last?.index).toBeGreaterThan(commitIndex);
    bus.log('c').receive('a', { type: 'commit', term: 1, commitIndex: last?.index ?? 0 }, bus.now);
    expect(bus.log('c').localLog.commitIndex).toBe(commitIndex);
  });
});
