/** The parts of a consumer's work at the leader, for tests of single classes. They need no node. */
import { Backlog } from '../../../../src/consumers/backlog/Backlog';
import { BehindKey } from '../../../../src/consumers/backlog/BehindKey';
import type { Entry } from '../../../../src/entry/Entry';
import { READ_AHEAD_BYTES } from '../../../../src/limits/work';

export const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);

/** A key whose first event has this index. */
export const keyAt = (index: number) => new BehindKey(`k${index}`, { bytes: 0 }, index);

export const entryAt = (logNumber: number, bytes = 0) => ({ logNumber, bytes: Buffer.alloc(bytes) }) as Entry;

export function backlogOf(behind: Record<string, number>, next = 6000): Backlog {
  const progress = { version: 1, generation: 'g', next, behind, marksFrom: 1, needed: 1 } as const;
  return new Backlog({ generation: 'g', order: 'key' }, progress, () => READ_AHEAD_BYTES);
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
