/** The parts of a consumer's work, for tests of single classes. They need no node. */
import { Backlog } from '../../../../src/client/consumers/Backlog';
import { BehindKey } from '../../../../src/client/consumers/BehindKey';
import type { ConsumerStore } from '../../../../src/client/consumers/ConsumerStore';
import { OwnLocks } from '../../../../src/client/consumers/OwnLocks';
import { recordKeysOf } from '../../../../src/shared/consumers/records';
import type { Settings } from '../../../../src/client/consumers/settings';
import type { HeldLock } from '../../../../src/client/locks/HeldLock';

/** The indexes of the previous lock, and of the present one. */
export const PREVIOUS = 5000;
export const LOCK = 6000;

export const FAILED = { attempts: 1, error: 'down' };
export const BLAMED = { ...FAILED, endedLock: true };

export const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);

/** A key whose first event has this index. */
export const keyAt = (index: number) => new BehindKey(`k${index}`, index);

/** Each of the `unfinished` events has its own key. The main reader has passed the present lock. */
export function partsWith(unfinished: number[], options: Partial<Settings> = {}) {
  const behind = Object.fromEntries(unfinished.map((index) => [keyAt(index).hash, index]));
  const defaults = { concurrency: 16, failingKeysMax: 1000, ttlMs: 5000, retryMs: [1000, 300_000] };
  const store: Partial<ConsumerStore> = { generation: 'g', retries: 0, isSkipped: () => false };
  return {
    settings: { name: 'c', keys: recordKeysOf('c'), ...defaults, ...options } as Settings,
    lock: { index: LOCK, ttlMs: 5000, leftMs: 5000, confirmed: { at: 0, ageMs: 0 } } as unknown as HeldLock,
    store: store as ConsumerStore,
    backlog: new Backlog({ generation: 'g', next: LOCK + 1, behind, marksFrom: 1, needed: 1 }, String, LOCK),
    ownLocks: new OwnLocks(),
    report: jest.fn(),
  };
}

/**
 * Gives each test of the file a fake clock that begins at 0. `Math.random` returns 0, so no pause is spread.
 */
export function useFakeTime(): void {
  beforeEach(() => {
    jest.useFakeTimers();
    jest.spyOn(Math, 'random').mockReturnValue(0);
  });
  afterEach(() => jest.restoreAllMocks().useRealTimers());
}
