/** Decides when a node's process changes the flags of `system/v8Flags`. */
import { MiB } from '../limits/bytes';
import {
  avoidFastApiCalls,
  limitYoungGeneration,
  optimise,
  setHeapGrowth,
  stopPretenuring,
} from '../system/v8Flags';

/**
 * A node is under load while it commits or hands out this many logs in this time, ms. Below that, early
 * optimising makes no add faster, and the compiler takes as much CPU as the node.
 */
const LOAD_LOGS_MIN = 50;
const LOAD_WINDOW_MS = 500;

/**
 * Early optimising is also on during this many first commits. V8 fixes how long a function must run during
 * its first few calls. A flag that is set later would reach the code of an add only after a thousand adds.
 */
const FIRST_COMMITS = 32;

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

let heapGrowth = HEAP_GROWTH_MAX;

/** The events of a node by which its load is measured. */
interface Commits {
  on(event: 'commit' | 'handOut', listener: (number: number) => void): unknown;
}

/**
 * Keeps the memory and CPU use of this process low. Call it before a node's modules are loaded, in a process
 * that runs little else.
 */
export function tuneForIdle(): void {
  avoidFastApiCalls();
  optimise('usual');
  // Nearly all objects of a start survive. V8 would conclude that the young generation is too small.
  limitYoungGeneration(0);
  tuneHeap();
}

/**
 * Adapts V8 in this process to the load of a node. Code is optimised within seconds, and the whole heap is
 * collected less often. Sets no flags on an unknown version of Node.js, or with MOKKA_V8_FLAGS=off.
 *
 * Call it in a process that runs little else than a node, after its modules are loaded. The code that modules
 * run once, when they load, is not worth optimising.
 */
export function tuneForLoad(): void {
  avoidFastApiCalls();
  // Most of a node's code runs only once for a batch of adds, so V8 would optimise it late.
  optimise('early');
  tuneHeap();
}

/** Switches between {@link tuneForLoad} and {@link tuneForIdle}, as the load of a node comes and goes. */
export function tuneByLoad(node: Commits): void {
  let committed = 0;
  let handedOut = 0;
  let latest = 0;
  let windowFrom = 0;
  let commits = 0;
  let isCounting = false;
  let isEarly = false;
  let isLoaded = false;
  const beginWindow = (): void => {
    windowFrom = latest;
    isCounting = true;
    setTimeout(endWindow, LOAD_WINDOW_MS).unref();
  };
  const endWindow = (): void => {
    if (latest - windowFrom >= LOAD_LOGS_MIN) {
      beginWindow();
      return;
    }
    if (isEarly || isLoaded) tuneForIdle();
    isCounting = isEarly = isLoaded = false;
  };
  const count = (): void => {
    latest = committed + handedOut;
    if (!isCounting) beginWindow();
    if (++commits <= FIRST_COMMITS && !isEarly) {
      isEarly = true;
      optimise('early');
    }
    if (isLoaded || latest - windowFrom < LOAD_LOGS_MIN) return;
    isLoaded = true;
    tuneForLoad();
    limitYoungGeneration(YOUNG_BYTES);
  };
  node.on('commit', (logNumber) => {
    committed = logNumber;
    count();
  });
  node.on('handOut', (events) => {
    // A worker may ask for a thousand at first.
    if (!isCounting) beginWindow();
    handedOut += events;
    count();
  });
}

/**
 * Lowers the heap's growth as the pairs become more. Their keys stay in the heap, so a node would otherwise
 * keep garbage of three times their size.
 */
export function tuneByPairs(countPairs: () => number): void {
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

function tuneHeap(): void {
  setHeapGrowth(heapGrowth);
  // While adds are few, the recent entries survive many collections. V8 would conclude that all entries live
  // long, and under a later load fill the old generation with them.
  stopPretenuring();
}
