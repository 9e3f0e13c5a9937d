import type { Retain } from '../../../../src/api';
import { KEY_BYTES_MAX } from '../../../../src/shared/limits';
import { RETAIN_POLL_MS } from '../../../../src/limits/trims';
import { COPIES_A_QUIET_STEP } from '../../../../src/mokka/pairs/PairCopies';
import { VALUE_BYTES_MAX } from '../../../../src/limits/log';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { Retention } from '../../../../src/mokka/Retention';
import { PairBus } from './PairBus';

test('a trim removes the files without pairs, then copies and removes one file at a time', () => {
  const bus = new PairBus();
  bus.fill(null, 24);
  bus.fill('put', 18);
  const pairs = bus.pairsOf('a');
  bus.proposeTrimOfAll();
  bus.run();
  expect(bus.copiesAndTrims()).toEqual(['trim', 5, 'trim', 10, 'trim', 3, 'trim']);
  for (const name of bus.names)
    expect([bus.pairsOf(name), bus.store(name).floor.logNumber, bus.log(name).pairs.gaps]).toEqual([
      pairs,
      42,
      0,
    ]);
});

test('a copy leaves out the keys of uncommitted puts and deletes', () => {
  const bus = new PairBus();
  bus.fill('put', 3);
  bus.proposeTrimOfAll();
  bus.write('put', 'k0', 'new');
  bus.write('delete', 'k1');
  bus.run();
  expect([bus.copiesAndTrims(), bus.pairsOf('c')]).toEqual([
    [1, 'trim'],
    ['k0=new@4', 'k2=v@3'],
  ]);
});

test('a leader that follows one that died after its copies trims without copying again', () => {
  const bus = new PairBus();
  bus.fill('put', 2);
  bus.proposeTrimOfAll();
  bus.log('a').tick(0);
  bus.log('a').flush(0);
  bus.deliver();
  bus.elect((bus.leading = 'b'), 2);
  bus.leader('b').proposeTrim(3);
  bus.run();
  expect([bus.pairsOf('c'), bus.store('c').floor.index, bus.store('c').last?.index]).toEqual([
    ['k0=v@1', 'k1=v@2'],
    3,
    6,
  ]);
});

test('a copy has a limited number of pairs, however small they are', () => {
  const bus = new PairBus();
  bus.store('a').trimmable = () => [];
  bus.fill('put', 100);
  bus.proposeTrimOfAll();
  bus.run();
  expect(bus.copiesAndTrims()).toEqual([64, 36, 'trim']);
});

test('the largest pair fits into a copy', () => {
  const bus = new PairBus();
  const [key, value] = ['k'.repeat(KEY_BYTES_MAX), 'v'.repeat(VALUE_BYTES_MAX)];
  bus.write('put', key, value);
  bus.run(1);
  bus.proposeTrimOfAll();
  bus.run(3);
  expect([bus.store('c').floor.logNumber, bus.pairsOf('c')[0] === `${key}=${value}@1`]).toEqual([1, true]);
});

test('copies keep pace with the logs of users, and go at full speed when there are none', () => {
  const bus = new PairBus({ COPY_BYTES_MAX: 1000 });
  bus.store('a').trimmable = () => [];
  bus.fill('put', 30, 'v'.repeat(900));
  bus.proposeTrimOfAll();
  const copiesAt = (now: number) => {
    const log = bus.log('a');
    const before = log.localLog.lastIndex;
    bus.leader('a').copies.step(now);
    log.flush(now);
    bus.deliver();
    return log.localLog.lastIndex - before;
  };
  expect([copiesAt(0), copiesAt(1), copiesAt(10)]).toEqual([1, 0, 1]);
  bus.write(null, 'event', 'v'.repeat(2000));
  expect([copiesAt(20), copiesAt(1000)]).toEqual([6, COPIES_A_QUIET_STEP]);
});

test('a store keeps room for the pairs of its first file, and no more once they are deleted', () => {
  const bus = new PairBus();
  bus.fill('put', 25, 'v'.repeat(1000));
  expect(bus.store('b').keptRoom).toBe(9 * 1081);
  bus.fill('delete', 4, '');
  expect(bus.store('b').keptRoom).toBe(5 * 1081);
});

test('a leader whose disk is exhausted trims up to the first pair, and copies when there is space', () => {
  const bus = new PairBus();
  bus.fill(null, 12);
  bus.fill('put', 2);
  bus.store('a').isExhausted = true;
  bus.proposeTrimOfAll();
  bus.run();
  expect(bus.copiesAndTrims()).toEqual(['trim', 'trim']);
  bus.store('a').isExhausted = false;
  bus.run();
  expect(bus.copiesAndTrims()).toEqual(['trim', 'trim', 2, 'trim']);
});

describe('retention', () => {
  const VALUE = 'v'.repeat(10_000);

  function retentionOf(bus: PairBus, settings: Retain) {
    const time = () => 1_800_000_000_000;
    const limits = { ...LOG_LIMITS, REMEMBERED_PUSHES_MAX: 0 };
    return new Retention(
      settings,
      bus.log('a'),
      bus.store('a'),
      { now: time },
      { trustedTime: time },
      limits,
    );
  }

  /** Lets the leader poll several times, and returns the number of the last trimmed log. */
  function retain(bus: PairBus, settings: Retain) {
    const retention = retentionOf(bus, settings);
    for (let poll = 0; poll < 3; poll++) {
      retention.tick(poll * RETAIN_POLL_MS);
      bus.run();
    }
    return bus.store('a').floor.logNumber;
  }

  test('present pairs do not count towards retain.bytes, and deleted ones do', () => {
    const bus = new PairBus();
    bus.fill(null, 9, VALUE);
    bus.fill('put', 31, VALUE);
    expect(retain(bus, { bytes: 110_000 })).toBe(0);
    bus.fill('delete', 10, '');
    expect(retain(bus, { bytes: 110_000 })).toBe(9);
  });

  test('retain.bytes trims a log with pairs within a second', () => {
    const bus = new PairBus();
    const retention = retentionOf(bus, { bytes: 110_000 });
    bus.fill('put', 1);
    retention.tick(0);
    bus.fill(null, 20, VALUE);
    retention.tick(1000);
    bus.run();
    expect(bus.store('a').floor.logNumber).toBe(9);
  });

  test('an idle cluster whose logs have expired does not copy its pairs again', () => {
    const bus = new PairBus();
    bus.fill('put', 29, VALUE);
    bus.fill(null, 11, VALUE);
    expect(retain(bus, { days: 1 })).toBe(39);
    const { last } = bus.store('a');
    retain(bus, { days: 1 });
    expect([bus.store('a').last?.index, bus.pairsOf('b').length]).toEqual([last?.index, 29]);
  });

  test('a full store whose closed files hold only pairs trims the logs of its growing file, and then rests', () => {
    const bus = new PairBus();
    bus.fill('put', 39, VALUE);
    bus.fill(null, 3, VALUE);
    Object.assign(bus.store('a'), { excess: 100_000 });
    expect(retain(bus, { bytes: 1e9 })).toBe(0);
    bus.store('a').room = 'full';
    expect(retain(bus, { bytes: 1e9 })).toBe(42);
    const { last } = bus.store('a');
    retain(bus, { bytes: 1e9 });
    expect(bus.store('a').last?.index).toBe(last?.index);
  });

  test('a few expired logs after many pairs are not worth the copies', () => {
    const bus = new PairBus();
    bus.fill('put', 19, VALUE);
    bus.fill(null, 21);
    expect(retain(bus, { days: 1 })).toBe(0);
  });
});

test('a follower without room stores no copy while the others are a quorum', () => {
  const bus = new PairBus();
  bus.fill('put', 2);
  bus.store('c').room = 'none';
  bus.proposeTrimOfAll();
  bus.run();
  expect(bus.names.map((name) => bus.store(name).last?.index)).toEqual([5, 5, 3]);
});

test('a node trims only when it has indexed the copies before the trim', () => {
  const bus = new PairBus();
  bus.fill('put', 2);
  const log = bus.log('c');
  const step = jest.spyOn(log.pairs, 'step').mockReturnValue();
  bus.proposeTrimOfAll();
  bus.run();
  expect([log.hasTrim(Infinity), log.localLog.floor.index]).toEqual([false, 0]);
  step.mockRestore();
  bus.run();
  expect([log.pairs.gaps, log.localLog.floor.index]).toEqual([0, 3]);
});
