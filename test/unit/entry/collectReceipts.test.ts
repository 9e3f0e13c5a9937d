import { GENESIS, GENESIS_HASH } from '../../../src/entry/LogPoint';
import { collectReceipts, Receipts } from '../../../src/entry/Receipts';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { buildLog, logs } from '../../support/storage/logFixture';

const all = Receipts.of(buildLog(logs(9)), GENESIS_HASH);

/** Collects the receipts up to entry 5, from a node that returns these parts in turn. */
function collect(...parts: Receipts[]): Promise<Receipts | null> {
  return collectReceipts({ ...GENESIS, index: 5 }, () => Promise.resolve(parts.shift() ?? null));
}

test('receipts in several parts are joined, and end at the floor', async () => {
  expect(await collect(all.slice(1, 2), all.slice(3, 4), all.slice(5, 6))).toEqual(all.slice(1, 5));
});

test('receipts begin with the first one that the node keeps', async () => {
  expect(await collect(all.slice(5, 9))).toEqual(all.slice(5, 5));
});

test.each([
  ['all up to the floor', [all.slice(6, 9)]],
  ['one between two parts', [all.slice(1, 2), all.slice(4, 5)]],
  ['all after the first part', [all.slice(1, 2)]],
])('no receipts are returned if a trim removes %s', async (_, parts) => {
  expect(await collect(...parts)).toBeNull();
});

test('receipts of a long log are requested only for the pushes that a node remembers', async () => {
  const read = jest.fn(() => Promise.resolve(null));
  await collectReceipts({ ...GENESIS, index: REMEMBERED_PUSHES_MAX + 10 }, read);
  expect(read.mock.calls).toEqual([[11]]);
});
