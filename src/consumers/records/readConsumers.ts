import type { Pair, PairReader } from '../../api';
import { SavedConsumer } from '../../shared/consumers/SavedConsumer';

/** The pairs that are parsed in one turn of the event loop: about a millisecond of work. */
const RECORDS_A_PAGE = 128;

export interface Reads {
  readonly pairs: PairReader;
  /** Resolves in a later turn of the event loop. */
  turn(): Promise<void>;
}

/** Yields the consumers whose records' keys have this prefix, by confirmed reads. @throws RequestError */
export function readConsumers(reads: Reads, keyPrefix: string): AsyncIterable<SavedConsumer> {
  return SavedConsumer.allOf(pairsUnder(reads, keyPrefix));
}

export async function* pairsUnder(reads: Reads, keyPrefix: string): AsyncGenerator<Pair, void, undefined> {
  for (let after = ''; ;) {
    const { pairs, next } = await reads.pairs.page({ keyPrefix, after, limit: RECORDS_A_PAGE });
    yield* pairs;
    if (next === null) return;
    after = next;
    await reads.turn();
  }
}
