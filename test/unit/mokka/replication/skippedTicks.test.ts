import { LOG_LIMITS } from '../../../../src/mokka/context';
import { LogBus } from './LogBus';

const { LATE_SEND_MS } = LOG_LIMITS;

let bus: LogBus;

/** A tick has just served both followers. No commit needs `c`. */
beforeEach(() => {
  bus = new LogBus(['a', 'b', 'c'], LOG_LIMITS, LATE_SEND_MS);
  bus.elect('a', 1);
});

function settledCommitIndex(name: string): number {
  bus.settle('a');
  return bus.log(name).localLog.commitIndex;
}

describe('a follower that a tick has just served', () => {
  test('gets the next log late, and its leader needs ticks until then', () => {
    bus.propose('a', 1);
    expect([settledCommitIndex('c'), bus.leader('a').needsTicks]).toEqual([1, true]);
    bus.now += LATE_SEND_MS;
    expect([settledCommitIndex('c'), bus.leader('a').needsTicks]).toEqual([2, false]);
  });

  test('gets a log without delay if the other follower does not answer', () => {
    bus.isolate('b');
    bus.propose('a', 1);
    expect(settledCommitIndex('a')).toBe(2);
  });

  test('gets a lost commitIndex again without delay if it has live readers', () => {
    bus.log('c').reportReaders(bus.now);
    bus.deliver();
    bus.lostTypes.add('commit');
    bus.propose('a', 1);
    expect(settledCommitIndex('c')).toBe(2);
  });

  test('gets an entry that is no log without delay', () => {
    bus.leader('a')['stageEmpty']();
    expect(settledCommitIndex('c')).toBe(2);
  });
});

test('a leader needs no ticks for a lost follower that lacks logs', () => {
  bus.leader('a').lost('c');
  bus.propose('a', 1);
  bus.now += LATE_SEND_MS;
  expect([settledCommitIndex('b'), bus.leader('a').needsTicks]).toEqual([2, false]);
});
