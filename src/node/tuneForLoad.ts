/** The flags of `system/v8Flags` that a node's process sets. */
import { MiB } from '../limits/bytes';
import { avoidFastApiCalls, limitYoungGeneration, setHeapGrowth, stopPretenuring } from '../system/v8Flags';

/**
 * Under load, the young generation doubles until it holds this much. So it ends at 32 MiB, where V8
 * would take twice as much and append no faster. With 16 MiB, many clients would lose 2% of their
 * speed.
 */
const YOUNG_BYTES = 24 * MiB;

/**
 * By how many percent the heap grows before V8 collects all of it. The base is the data that survived the
 * last full collection. V8's default is as low as 50 where collecting is quick.
 *
 * A node under load has 20 MB of such data. With the default, V8 collects the whole heap up to three times a
 * second. If three nodes and their client share two cores, each collection keeps both cores busy for
 * milliseconds.
 */
const HEAP_GROWTH_MAX = 300;

/** The growth of a heap with very many pairs, in percent. With less, V8 would walk their keys too often. */
const HEAP_GROWTH_MIN = 50;

/** The number of pairs that take about as much of the heap as the rest of a node. */
const PAIRS_A_NODE_HEAP = 160_000;

/** How often the heap's growth is fitted to the pairs, ms. A start needs seconds to load a million. */
const HEAP_FIT_MS = 1000;

/**
 * Adapts V8's heap to the load of a node, and avoids a crash of V8. Call it in a process that runs little
 * else. Sets no flags on an unknown version of Node.js, or with MOKKA_V8_FLAGS=off.
 */
export function tuneForLoad(): void {
  avoidFastApiCalls();
  setHeapGrowth(HEAP_GROWTH_MAX);
  // While adds are few, the recent entries survive many collections. V8 would conclude that all entries live
  // long, and under a later load fill the old generation with them.
  stopPretenuring();
}

/** Tunes a node's own process once it has started. */
export function tuneNode(countPairs: () => number): void {
  limitYoungGeneration(YOUNG_BYTES);
  tuneByPairs(countPairs);
}

/**
 * Lowers the heap's growth as the pairs become more. Their keys stay in the heap, so a node would otherwise
 * keep garbage of three times their size.
 */
function tuneByPairs(countPairs: () => number): void {
  let heapGrowth = HEAP_GROWTH_MAX;
  setInterval(() => {
    const growth = Math.max(
      HEAP_GROWTH_MIN,
      Math.ceil(HEAP_GROWTH_MAX / (1 + countPairs() / PAIRS_A_NODE_HEAP)),
    );
    if (growth === heapGrowth) return;
    heapGrowth = growth;
    setHeapGrowth(growth);
  }, HEAP_FIT_MS).unref();
}
