import type { Pair } from '../api';
import { SavedConsumer } from '../client/consumers/SavedConsumer';
import { RECORDS_A_PAGE } from '../limits/consumers';
import type { GuardedNode } from '../mokka/requests/KeptLogs';

type Reads = GuardedNode['reads'];

/** Yields the consumers whose records' keys have this prefix, by confirmed reads. @throws RequestError */
export function readConsumers(reads: Reads, keyPrefix: string): AsyncIterable<SavedConsumer> {
  return SavedConsumer.allOf(pairsUnder(reads, keyPrefix));
}

async function* pairsUnder(reads: Reads, keyPrefix: string): AsyncGenerator<Pair, void, undefined> {
  for (let after = ''; ;) {
    const { pairs, next } = await reads.pairs.page({ keyPrefix, after, limit: RECORDS_A_PAGE });
    yield* pairs;
    if (next === null) return;
    after = next;
    await reads.turn();
  }
}
