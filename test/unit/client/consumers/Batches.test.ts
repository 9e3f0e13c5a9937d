import { Batches } from '../../../../src/client/consumers/Batches';
import type { Run } from '../../../../src/client/consumers/HeldEvents';
import { upTo } from '../../consumers/backlog/parts';

/** A batch may block for 1,000 ms. Returns the size after each batch, which has `count` events. */
function sizesAfter(...calls: [count: number, blockMs: number][]): number[] {
  const longestSince = jest.fn();
  const settings = { name: 'c', maxEvents: 100, ttlMs: 5000 };
  const batches = new Batches({ settings, report: jest.fn(), blocks: { longestSince } } as never, jest.fn());
  return calls.map(([count, blockMs]) => {
    const run = { entries: upTo(count), indexes: upTo(count), at: 0, attempt: 1 } as unknown as Run;
    longestSince.mockReturnValue(blockMs);
    batches.callOf(run, '');
    batches.succeeded(run, 0);
    return batches.size;
  });
}

test('the size falls to what fits after a block, and then doubles up to maxEvents', () => {
  expect(sizesAfter([100, 4000], [25, 1000], [25, 0], [50, 0], [100, 0])).toEqual([25, 25, 50, 100, 100]);
});

test('the size stays after a short batch, which shows nothing about a longer one', () => {
  expect(sizesAfter([100, 4000], [10, 400], [10, 400])).toEqual([25, 25, 25]);
});
