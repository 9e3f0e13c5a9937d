import { setFlagsFromString } from 'node:v8';

/** Flags of V8 that are set for a while, and V8's defaults. */
interface Switch {
  readonly on: string;
  readonly off: string;
}

/**
 * How much a function must run before V8 considers optimising it. Most of a node's code runs once for a batch
 * of adds, hundreds of times a second. With the defaults it is not optimised for minutes, and a single add
 * takes a third longer. The V8 of Node.js 20 counts bytes of executed bytecode. Later versions count calls.
 * With lower values, the compiler costs more time than it saves. Node.js 20 would also optimise short
 * functions first, although it compiles them again as parts of their callers.
 */
const OPTIMISE_AFTER_BYTES: Switch = {
  on: '--interrupt-budget=4000 --max-bytecode-size-for-early-opt=0',
  off: '--interrupt-budget=67584 --max-bytecode-size-for-early-opt=81',
};
const OPTIMISE_AFTER_CALLS: Switch = {
  on: '--invocation-count-for-turbofan=300',
  off: '--invocation-count-for-turbofan=3000',
};

/**
 * A node is under load while it commits this many logs in this time, ms. Below that, early optimising makes
 * no add faster, and the compiler takes as much CPU as the node.
 */
const LOAD_LOGS_MIN = 50;
const LOAD_WINDOW_MS = 500;

/**
 * V8 fixes how long a function must run when it has been called a few times. So early optimising is also on
 * during this many first commits. Otherwise it would reach the code of an add only after a thousand adds.
 */
const FIRST_COMMITS = 32;

/**
 * Keeps V8's young generation from growing. Nearly all objects of a start survive. V8 would conclude that the
 * young generation is too small, and an idle node would keep 20 MB more.
 */
const NO_YOUNG_GROWTH: Switch = { on: '--semi-space-growth-factor=1', off: '--semi-space-growth-factor=2' };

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

/**
 * Keeps V8 from allocating new objects in the old generation. While adds are few, the recent entries survive
 * many collections. V8 would conclude that all entries live long, and allocate them in the old generation.
 * Under a later load that costs a node 45 MB.
 */
const NO_PRETENURING = '--no-allocation-site-pretenuring';

/**
 * Bytes of the pool from which Node.js cuts small buffers. With Node.js 20's 8 KiB, a leader allocates a pool
 * for every 60 adds, and each message with more than 20 entries needs an allocation outside the pool.
 */
const BUFFER_POOL_BYTES = 65_536;

/** The last major version of Node.js with which the V8 flags of this file were tried. */
const NODE_KNOWN_MAX = 26;

/** The event of a node by which its load is measured. */
interface Commits {
  on(event: 'commit', listener: (logNumber: number) => void): unknown;
}

/**
 * Keeps the memory and CPU use of this process low. Call it before a node's modules are loaded, in a process
 * that runs little else.
 */
export function tuneForIdle(): void {
  setFlags(flagsOf(process.versions.node).idle);
}

/**
 * Adapts V8 in this process to the load of a node. Code is optimised within seconds, and the whole heap is
 * collected less often. Sets no flags on an unknown version of Node.js.
 *
 * Call it in a process that runs little else than a node, after its modules are loaded. The code that modules
 * run once, when they load, is not worth optimising.
 */
export function tuneForLoad(): void {
  Buffer.poolSize = Math.max(Buffer.poolSize, BUFFER_POOL_BYTES);
  setFlags(flagsOf(process.versions.node).load);
}

/** Switches between {@link tuneForLoad} and {@link tuneForIdle}, as the load of a node comes and goes. */
export function tuneByLoad(node: Commits): void {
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
  node.on('commit', (logNumber) => {
    latest = logNumber;
    if (!isCounting) beginWindow();
    if (++commits <= FIRST_COMMITS && !isEarly) {
      isEarly = true;
      setFlags(flagsOf(process.versions.node).early);
    }
    if (isLoaded || latest - windowFrom < LOAD_LOGS_MIN) return;
    isLoaded = true;
    tuneForLoad();
  });
}

/**
 * Lowers the heap's growth as the pairs become more. Their keys stay in the heap, so a node would otherwise
 * keep garbage of three times their size.
 */
export function tuneByPairs(countPairs: () => number): void {
  if (!isKnown(process.versions.node)) return;
  setInterval(() => {
    const growth = Math.max(
      HEAP_GROWTH_MIN,
      Math.ceil(HEAP_GROWTH_MAX / (1 + countPairs() / PAIRS_A_NODE_HEAP)),
    );
    if (growth === heapGrowth) return;
    heapGrowth = growth;
    setFlags([heapGrowing()]);
  }, HEAP_FIT_MS).unref();
}

/**
 * The flags for a version of Node.js. Only tried versions have any: Node.js may change these flags in any
 * version, V8 reports unknown ones on this process's stderr, and no program can ask for them beforehand.
 */
export function flagsOf(version: string): Record<'idle' | 'early' | 'load', readonly string[]> {
  if (!isKnown(version)) return { idle: [], early: [], load: [] };
  const early = version.startsWith('20.') ? OPTIMISE_AFTER_BYTES : OPTIMISE_AFTER_CALLS;
  return {
    idle: [early.off, NO_YOUNG_GROWTH.on, heapGrowing(), NO_PRETENURING],
    early: [early.on],
    load: [early.on, NO_YOUNG_GROWTH.off, heapGrowing(), NO_PRETENURING],
  };
}

function isKnown(version: string): boolean {
  const major = Number.parseInt(version, 10);
  return major === 20 || (major >= 22 && major <= NODE_KNOWN_MAX);
}

function heapGrowing(): string {
  return `--heap-growing-percent=${heapGrowth}`;
}

function setFlags(flags: readonly string[]): void {
  for (const flag of flags) setFlagsFromString(flag);
}
