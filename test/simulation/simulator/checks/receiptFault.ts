import { entryHash, type Entry } from '../../../../src/entry/Entry';
import { toError } from '../../../../src/shared/errors';
import type { SimulatedProcess } from '../SimulatedProcess';

/**
 * After a trim, the receipts are those of the committed entries up to the floor, without a gap. Each
 * remembered push has an entry or a receipt.
 */
export function receiptFault(
  { node, mokka, disk }: SimulatedProcess,
  committed: readonly { readonly entry: Entry }[],
): string | null {
  if (disk.durable?.hasFailed !== false || !disk.saved.some(({ kind }) => kind === 'trim')) return null;
  const { receipts, floor } = disk.durable.store;
  const { firstIndex } = mokka['replicatedLog'].localLog.pushes;
  if (firstIndex < receipts.first)
    return `node ${node} remembers the push at ${firstIndex} without a receipt`;
  try {
    for (const { entry } of committed.slice(receipts.first - 1, floor.index))
      if (!receipts.read(entry.index, 1).lastHash.equals(entryHash(entry)))
        return `node ${node} has the receipt of another entry at ${entry.index}`;
  } catch (thrown) {
    return `node ${node} has a gap in its receipts: ${toError(thrown).message}`;
  }
  return null;
}
