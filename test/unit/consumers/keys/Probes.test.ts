import { Probes } from '../../../../src/consumers/keys/Probes';
import { Retries } from '../../../../src/consumers/keys/Retries';
import { backlogOf, BLAMED, FAILED, keyAt, upTo, useFakeTime } from '../backlog/parts';

useFakeTime();

/** The consumer has 1,000 failures. The first 40 keys are in a long pause. */
function start(blamed: number[] = []) {
  const backlog = backlogOf({});
  const retries = new Retries({ slots: Infinity }, jest.fn());
  const probes = new Probes(backlog, retries, jest.fn());
  const fail = (index: number, calledAt = performance.now()) => {
    const key = keyAt(index);
    retries.add(key, { attempts: 1, callMs: 0, dueAt: 300_000 });
    probes.failed(key, calledAt);
  };
  /** Lets time pass, and takes the events that are due then. */
  const dueAfter = (ms: number) => {
    jest.advanceTimersByTime(ms);
    return upTo(50).flatMap(() => retries.admit()?.first ?? []);
  };
  for (const index of upTo(1000)) backlog.failures.set(index, blamed.includes(index) ? BLAMED : FAILED);
  for (const index of upTo(40)) fail(index);
  return { backlog, probes, fail, dueAfter };
}

describe('a probe', () => {
  test('is left out while a retry is due', () => {
    expect(start().dueAfter(6000)).toEqual([1]);
  });

  test('is left out if the failing keys have fallen below their limit', () => {
    const { backlog, dueAfter } = start();
    backlog.failures.delete(1000);
    expect(dueAfter(2000)).toEqual([]);
  });

  test('passes over an event that may end the process', () => {
    expect(start([1]).dueAfter(2000)).toEqual([2]);
  });

  test('takes no key again while others have had none', () => {
    const { fail, dueAfter } = start();
    jest.spyOn(Math, 'random').mockReturnValue(0.999);
    expect(dueAfter(2000)).toEqual([40]);
    fail(40);
    expect(dueAfter(2000)).toEqual([39]);
  });
});

describe('a retry that succeeds after its whole pause', () => {
  test('at the limit brings 16 others forward, at most once in 2 s', () => {
    const { probes, dueAfter } = start();
    const counts = [0, 1999, 1].map((ms) => {
      dueAfter(ms);
      probes.succeeded(false);
      return dueAfter(0).length;
    });
    expect(counts).toEqual([16, 0, 16]);
  });

  test('below the limit brings no other forward', () => {
    const { backlog, probes, dueAfter } = start();
    backlog.failures.delete(1000);
    probes.succeeded(false);
    expect(dueAfter(0)).toEqual([]);
  });
});

test('a call that fails after the target is back is repeated at once, if it began before that', () => {
  const { probes, fail, dueAfter } = start();
  dueAfter(100);
  probes.succeeded(true);
  dueAfter(100);
  fail(41, 99);
  fail(42, 100);
  expect(dueAfter(0)).toEqual([41]);
});
