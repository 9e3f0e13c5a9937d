import { endsRun } from '../../../../src/entry/run';
import type { SimulatedProcess } from '../SimulatedProcess';

/** After an event of a process: nothing rests inside a run, unless it is at the floor (docs/consensus.md, Transactions). */
export function runFault({ node, mokka, disk }: SimulatedProcess): string | null {
  const { localLog, pairs } = mokka['replicatedLog'];
  const ends = {
    'its log': disk.last?.index ?? 0,
    'its commitIndex': localLog.commitIndex,
    'its saved commitIndex': disk.commitIndex,
    'its index of pairs': pairs.indexedTo,
  };
  for (const [what, index] of Object.entries(ends)) {
    const entry = mokka.entryAt(index);
    if (entry !== null && !endsRun(entry)) return `on node ${node}, ${what} ends at ${index}, inside a run`;
  }
  return null;
}
