import type { Pair, PairReader } from '../../api';
import { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { eventKeysOf, formatDead, parseDead } from '../../shared/consumers/eventRecords';

/** The pairs that are parsed in one turn of the event loop: about a millisecond of work. */
const RECORDS_A_PAGE = 128;

export interface Reads {
  readonly pairs: PairReader;
  readonly floor: { readonly logNumber: number };
  /** Resolves in a later turn of the event loop. */
  turn(): Promise<void>;
}

/** Yields the consumers whose records' keys have this prefix, by confirmed reads. @throws RequestError */
export async function* readConsumers(reads: Reads, keyPrefix: string): AsyncGenerator<SavedConsumer, void> {
  for await (const consumer of SavedConsumer.allOf(pairsUnder(reads, keyPrefix))) {
    const { name, progress } = consumer;
    // A death is stored before the progress that passes it, so this later read misses none.
    if (progress !== null && progress.version > 1) {
      const { dead } = eventKeysOf(name, progress.generation);
      const after = dead + formatDead(reads.floor.logNumber + 1);
      const [first] = (await reads.pairs.page({ keyPrefix: dead, after, limit: 1 })).pairs;
      consumer.firstDead = (first && parseDead(first.key.slice(dead.length), first.index)?.index) ?? Infinity;
    }
    yield consumer;
  }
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
