import { LIST_BYTES_MAX } from '../../../../src/limits/reads';
import { PAIR_TURN_BYTES_MAX, PairReads } from '../../../../src/mokka/requests/PairReads';
import type { LogLimits } from '../../../../src/mokka/context';
import { PairBus } from '../pairs/PairBus';

/** The reads of a follower that has just started. It has not indexed its pairs k0, k1 and k2 yet. */
function started(value = 'v', limits: Partial<LogLimits> = {}) {
  const bus = new PairBus(limits);
  bus.fill('put', 3, value);
  bus.start('b', bus.store('b'));
  const log = bus.log('b');
  log.follow(1, 'a');
  const [onConfirm, onTurn] = [jest.fn(), jest.fn(() => log.pairs.step())];
  const onPageSlot = jest.fn();
  const reads = new PairReads(
    {
      confirmed: () => Promise.resolve().then(onConfirm),
      turn: () => Promise.resolve().then(onTurn),
      readNow: (read) => read(),
    },
    log,
    { withinReadLimit: (read) => read(), withinPageLimit: (read) => (onPageSlot(), read()) },
  );
  return { bus, reads, onConfirm, onTurn, onPageSlot };
}

test('a get sees a put that is committed while it waits for the confirmation', async () => {
  const { bus, reads, onConfirm } = started();
  onConfirm.mockImplementationOnce(() => bus.fill('put', 1, 'new'));
  expect(await reads.get('k0')).toMatchObject({ value: 'new', index: 4 });
});

test('a get waits for the index, and is BUSY if its deadline comes first', async () => {
  expect(await started().reads.get('k2')).toMatchObject({ index: 3 });
  await expect(started('v', { READ_DEADLINE_MS: 0 }).reads.get('k2')).rejects.toMatchObject({ code: 'BUSY' });
});

test('a get is confirmed again if the floor has passed its pair meanwhile', async () => {
  const { bus, reads, onConfirm } = started();
  onConfirm
    .mockImplementationOnce(() => {
      const floor = bus.store('b').entryAt(2);
      if (floor !== null) bus.store('b').trimTo(floor);
    })
    .mockImplementationOnce(() => {
      bus.proposeTrimOfAll();
      bus.run();
    });
  expect(await reads.get('k0')).toMatchObject({ index: 1 });
});

test('a page after a key below its prefix begins at the prefix', async () => {
  const page = await started().reads.page({ keyPrefix: 'k1', after: 'a' });
  expect(page).toMatchObject({ pairs: [{ key: 'k1' }], next: null });
});

test('a page ends before the pair that exceeds its bytes', async () => {
  const { pairs, next } = await started('v'.repeat(Math.ceil(LIST_BYTES_MAX / 3))).reads.page();
  expect([pairs.length, next]).toEqual([2, 'k1']);
});

test('a page ends before an entry that is trimmed meanwhile, and the next page has the rest', async () => {
  const { bus, reads, onTurn } = started('v'.repeat(PAIR_TURN_BYTES_MAX));
  bus.run();
  onTurn.mockImplementationOnce(() => {
    bus.leader('a').proposeTrim(3);
    bus.run();
  });
  expect(await reads.page()).toMatchObject({ pairs: [{ index: 1 }], next: 'k0' });
  expect(await reads.page({ after: 'k0' })).toMatchObject({
    pairs: [{ index: 2 }, { index: 3 }],
    next: null,
  });
});

test('a read of many keys sees a put that is committed while it waits for the confirmation', async () => {
  const { bus, reads, onConfirm } = started();
  bus.run();
  onConfirm.mockImplementationOnce(() => bus.fill('put', 1, 'new'));
  expect(await reads.getMany(['k0'])).toMatchObject({ results: [{ value: 'new' }], index: 4 });
});

test('a read of many keys ends before an entry that is trimmed between two turns, and keeps its index', async () => {
  const { bus, reads, onTurn } = started('v'.repeat(PAIR_TURN_BYTES_MAX));
  bus.run();
  bus.write('put', 'late', 'v');
  bus.run();
  onTurn.mockImplementationOnce(() => {
    bus.leader('a').proposeTrim(3);
    bus.fill('put', 1, 'new');
  });
  const { results, index } = await reads.getMany(['k0', 'missing', 'k1', 'missing', 'late']);
  expect([results, index]).toMatchObject([[{ key: 'k0', index: 1 }, null], 4]);
});

test('a read of many keys begins again if its first entry is trimmed while it waits for a slot', async () => {
  const { bus, reads, onPageSlot } = started('v'.repeat(PAIR_TURN_BYTES_MAX));
  bus.run();
  onPageSlot.mockImplementationOnce(() => {
    bus.leader('a').proposeTrim(3);
    bus.run();
  });
  const { results } = await reads.getMany(['k0', 'k1']);
  expect(results).toMatchObject([{ index: 1 }, { index: 2 }]);
  expect(onPageSlot).toHaveBeenCalledTimes(2);
});

test('a read of one long pair, or of several short ones, does not wait for the slot of a page', async () => {
  const [long, short] = [started('v'.repeat(PAIR_TURN_BYTES_MAX)), started()];
  await long.reads.getMany(['k0', 'missing']);
  await short.reads.getMany(['k0', 'k1', 'k2']);
  expect([long.onPageSlot.mock.calls, short.onPageSlot.mock.calls]).toEqual([[], []]);
});
