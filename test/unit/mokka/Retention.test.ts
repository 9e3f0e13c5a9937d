import { RETAIN_POLL_MS } from '../../../src/limits/trims';
import {
  RETAIN_EXCESS_POLL_MS,
  RETAIN_FULL_POLL_MS,
  RETAIN_PARTS_A_POLL,
  Retention,
  TRIM_ENTRY_BYTES,
} from '../../../src/mokka/Retention';
import type { Retain } from '../../../src/api';
import { LOG_LIMITS } from '../../../src/mokka/context';
import type { LogPart } from '../../../src/storage/LogStore';
import { LogBus } from './replication/LogBus';
import { votersOf } from './replication/votersOf';

const DAY_MS = 86_400_000;
/** When a test's first entry was made. */
const BEGIN_MS = 1_700_000_000_000;

/** A leader with 100 logs, whose store has files of ten entries each. */
class Retained {
  readonly bus = new LogBus(['a', 'b', 'c']);
  parts: LogPart[] = [];
  wallTime = BEGIN_MS;
  hasJumped = false;
  looks = 0;
  readonly store = {
    excess: 0,
    trimmable: () => {
      this.looks++;
      return this.parts;
    },
  };
  readonly first = jest.fn<number | null, []>(() => Infinity);
  readonly mayPass = jest.fn(() => false);
  readonly retention: Retention;
  private now = 0;

  constructor(retain: Retain, remembered = 20) {
    this.bus.elect('a', 1);
    for (let nonce = 1; nonce <= 100; nonce++) this.bus.propose('a', nonce);
    this.bus.settle('a');
    for (let last = 10; last <= 90; last += 10) this.parts.push({ last, bytes: 1000 });
    this.retention = new Retention(
      retain,
      this.bus.log('a'),
      this.store,
      { now: () => this.wallTime },
      { trustedTime: () => (this.hasJumped ? null : this.wallTime) },
      { ...LOG_LIMITS, REMEMBERED_PUSHES_MAX: remembered },
      this,
    );
  }

  /** Lets the leader look once, where that is due after so long; returns its floor then. */
  look(after = RETAIN_POLL_MS): number {
    this.retention.tick((this.now += after));
    this.bus.settle('a');
    const { localLog } = this.bus.log('a');
    localLog.trim(localLog.commitIndex);
    this.parts = this.parts.filter(({ last }) => last > localLog.floor.index);
    return localLog.floor.index;
  }
}

test('retain.logs trims the whole files that hold none of the last logs', () => {
  expect(new Retained({ logs: 45 }).look()).toBe(50);
  expect(new Retained({ logs: 52 }).look()).toBe(40);
  expect(new Retained({ logs: 100 }).look()).toBe(0);
});

test('retain.days trims the files whose last entry is older', () => {
  const retained = new Retained({ days: 2 });
  retained.wallTime = BEGIN_MS + 2 * DAY_MS;
  expect(retained.look()).toBe(0);
  retained.wallTime += 1000;
  expect(retained.look()).toBe(80);
});

test('retain.prefixes trims nothing', () => {
  const retained = new Retained({ prefixes: { '': { days: 1 } } });
  retained.wallTime += 60 * DAY_MS;
  expect(retained.look()).toBe(0);
});

test('during the pause after a jump no log is too old, and the other settings still trim', () => {
  const retained = new Retained({ days: 2, logs: 75 });
  retained.wallTime += 60 * DAY_MS;
  retained.hasJumped = true;
  expect(retained.look()).toBe(20);
  retained.hasJumped = false;
  expect(retained.look()).toBe(80);
});

test('retain.logs and retain.days keep the entries whose pushes are remembered', () => {
  expect(new Retained({ logs: 1 }, 35).look()).toBe(60);
  const retained = new Retained({ days: 1 }, 35);
  retained.wallTime = BEGIN_MS + 9 * DAY_MS;
  expect(retained.look()).toBe(60);
});

test('retain.bytes trims remembered entries too, and no more files than the excess needs', () => {
  const retained = new Retained({ bytes: 4500 }, 1000);
  expect(retained.look()).toBe(50);
  expect(retained.look()).toBe(50);
});

test('retain.bytes trims the oldest files at once when the store nears its limit', () => {
  const retained = new Retained({ bytes: 1_000_000 }, 1000);
  expect(retained.look()).toBe(0);
  retained.store.excess = 2500;
  expect(retained.look(RETAIN_EXCESS_POLL_MS)).toBe(30);
  const kept = new Retained({ logs: 200 });
  kept.store.excess = 2500;
  expect(kept.look()).toBe(0);
});

test.each([
  ['stays if it has only a trim’s entry beside them', TRIM_ENTRY_BYTES, 0],
  ['is trimmed if it has logs too', TRIM_ENTRY_BYTES + 100, 10],
])('a small file with pairs %s', (_, otherBytes, floor) => {
  const pairBytes = 200;
  const retained = new Retained({ logs: 1 });
  retained.parts = [{ last: 10, bytes: pairBytes + otherBytes }];
  jest.spyOn(retained.bus.log('a').pairs.index, 'heldBytes').mockReturnValue(pairBytes);
  expect(retained.look()).toBe(floor);
});

test('with several retain settings, each one can cause a trim', () => {
  expect(new Retained({ logs: 45, bytes: 2500 }).look()).toBe(70);
  expect(new Retained({ logs: 45, bytes: 1_000_000 }).look()).toBe(50);
});

test('a trim may leave exactly the limit of logs, bytes or remembered pushes', () => {
  expect(new Retained({ logs: 41 }).look()).toBe(60);
  expect(new Retained({ logs: 42 }).look()).toBe(50);
  expect(new Retained({ bytes: 4000 }).look()).toBe(50);
  expect(new Retained({ bytes: 3999 }).look()).toBe(60);
  expect(new Retained({ logs: 1 }, 41).look()).toBe(60);
  expect(new Retained({ logs: 1 }, 42).look()).toBe(50);
});

test('retention polls again after its trim, and then no sooner than a minute later', () => {
  const retained = new Retained({ logs: 45 });
  expect(retained.look()).toBe(50);
  retained.look(0);
  retained.look(RETAIN_POLL_MS - 1);
  expect(retained.looks).toBe(2);
  retained.look(1);
  expect(retained.looks).toBe(3);
});

test('retain.bytes trims as soon as a file is closed, and an idle leader does not ask its store', () => {
  const retained = new Retained({ bytes: 9000 });
  expect(retained.look()).toBe(0);
  retained.look(RETAIN_POLL_MS - 1);
  expect(retained.looks).toBe(1);
  retained.bus.propose('a', 101);
  retained.bus.settle('a');
  expect(retained.look(0)).toBe(0);
  retained.bus.propose('a', 102);
  retained.bus.settle('a');
  retained.parts.push({ last: 100, bytes: 1000 });
  expect(retained.look(0)).toBe(10);
});

test('retain.bytes is checked each second while the log grows, also if no file is closed', () => {
  const retained = new Retained({ bytes: 9000 });
  expect(retained.look()).toBe(0);
  retained.bus.propose('a', 101);
  retained.bus.settle('a');
  // More bytes count in the same files, as after the delete of a pair.
  retained.parts[0] = { last: 10, bytes: 2000 };
  expect([retained.look(RETAIN_FULL_POLL_MS - 1), retained.look(1)]).toEqual([0, 10]);
});

test('a leader that hands over, or has not committed in its term yet, proposes no trim', () => {
  const leaving = new Retained({ logs: 1 });
  leaving.bus.log('a').stopTakingPushes();
  expect([leaving.look(), leaving.looks]).toEqual([0, 0]);
  const fresh = new Retained({ logs: 1 });
  fresh.bus.log('a').follow(2, 'b');
  fresh.bus.isolate('a');
  fresh.bus.log('a').lead(3, votersOf(['b', 'c']));
  expect([fresh.look(), fresh.looks]).toEqual([0, 0]);
});

test('one poll trims a limited number of files, the next comes at once, and a follower trims none', () => {
  const retained = new Retained({ logs: 1 });
  retained.parts = Array.from({ length: 80 }, (_, at) => ({ last: at + 1, bytes: 10 }));
  expect([retained.look(), retained.look(0)]).toEqual([RETAIN_PARTS_A_POLL, 80]);
  const follower = new Retained({ logs: 1 });
  follower.bus.log('a').follow(2, 'b');
  expect(follower.look()).toBe(0);
});

test('while disks are full, retention polls every second, and trims remembered entries too', () => {
  const retained = new Retained({ logs: 1 }, 35);
  expect(retained.look()).toBe(60);
  expect([retained.look(0), retained.look(RETAIN_FULL_POLL_MS)]).toEqual([60, 60]);
  const { bus } = retained;
  for (const name of bus.names) bus.store(name).room = 'full';
  for (const name of bus.names) bus.log(name).tick(bus.now);
  bus.settle('a');
  expect([retained.look(0), retained.look(0)]).toEqual([90, 90]);
  retained.parts.push({ last: 95, bytes: 1000 });
  expect(retained.look(RETAIN_FULL_POLL_MS - 1)).toBe(90);
  expect(retained.look(1)).toBe(95);
});

describe('the first log to keep', () => {
  test.each([{ logs: 1 }, { days: 1 }])('stops a trim by %j before its file', (retain) => {
    const retained = new Retained(retain);
    retained.wallTime += 9 * DAY_MS;
    // The entry 30 is the log 29.
    retained.first.mockReturnValueOnce(29).mockReturnValueOnce(30);
    expect([retained.look(), retained.look(), retained.retention.dueLogNumber()]).toEqual([20, 30, 79]);
    expect([retained.look(), retained.retention.dueLogNumber()]).toEqual([80, 0]);
  });

  test('is asked for again soon while it is unknown, and only if a trim is due', () => {
    const retained = new Retained({ logs: 45 });
    retained.first.mockReturnValueOnce(null);
    expect([retained.look(), retained.look(RETAIN_EXCESS_POLL_MS), retained.look()]).toEqual([0, 50, 50]);
    expect(retained.first).toHaveBeenCalledTimes(2);
  });

  test.each([
    [25, [20, 25, 30, 40, 50, 50]],
    [null, [10, 20, 30, 40, 50, 50]],
  ])('is passed last, by one file at a time and within the settings, if it is %s', (first, floors) => {
    const retained = new Retained({ logs: 45 });
    retained.first.mockReturnValue(first);
    retained.mayPass.mockReturnValue(true);
    expect(floors.map(() => retained.look())).toEqual(floors);
  });

  test.each([1, null])('does not stop retain.bytes if it is %s', (first) => {
    const retained = new Retained({ logs: 1, bytes: 4500 });
    retained.first.mockReturnValue(first);
    expect(retained.look()).toBe(50);
    expect(new Retained({ bytes: 4500 }).retention.dueLogNumber()).toBe(0);
  });
});
