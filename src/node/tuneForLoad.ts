import { setFlagsFromString } from 'node:v8';

/**
 * How much a function must run before V8 considers optimising it. These values are a small part of V8's defaults. Most
 * of a node's code runs once for a batch of adds, hundreds of times a second. With the defaults it is interpreted for
 * minutes, and a single add takes a third longer. The V8 of Node.js 20 counts bytes of executed bytecode (default: 66
 * KiB). Later versions count calls (default: 3000).
 */
const OPTIMISE_AFTER_BYTES = '--interrupt-budget=5000';
const OPTIMISE_AFTER_CALLS = '--invocation-count-for-turbofan=300';

/**
 * How much the heap grows before V8 collects all of it, percent of the data that survived the last time. V8's default
 * is as low as 50 where collecting is quick.
 *
 * A node under load has 20 MB of such data. With the default, V8 collects the whole heap up to three times a second.
 * If three nodes and their client share two cores, each collection keeps both cores busy for milliseconds.
 */
const HEAP_GROWING = '--heap-growing-percent=300';

/**
 * While adds are few, the recent entries survive many collections. V8 concludes that all entries live long, and from
 * then on allocates them in the old generation. Under a later load that costs a node 45 MB.
 */
const NO_PRETENURING = '--no-allocation-site-pretenuring';

/**
 * Bytes of the pool from which Node.js cuts small buffers. With Node.js 20's 8 KiB, a leader allocates a pool for
 * every 60 adds, and each message with more than 20 entries needs memory of its own.
 */
const BUFFER_POOL_BYTES = 65_536;

/** The last major version of Node.js with which these flags were tried. */
const NODE_KNOWN_MAX = 26;

/**
 * Adapts V8 in this process to the load of a node. Code is optimised within seconds of the start, and the whole heap is
 * collected less often. Sets no flags on an unknown version of Node.js.
 *
 * Call it in a process that runs little else than a node, after its modules are loaded. The code that modules run once,
 * when they load, is not worth optimising.
 */
export function tuneForLoad(): void {
  Buffer.poolSize = Math.max(Buffer.poolSize, BUFFER_POOL_BYTES);
  for (const flag of flagsOf(process.versions.node)) setFlagsFromString(flag);
}

/**
 * The flags for a version of Node.js. Only tried versions have any: Node.js may change these flags in any version, V8
 * reports unknown ones on this process's stderr, and no program can ask for them beforehand.
 */
export function flagsOf(version: string): readonly string[] {
  const major = Number.parseInt(version, 10);
  if (major === 20) return [OPTIMISE_AFTER_BYTES, HEAP_GROWING, NO_PRETENURING];
  return major >= 22 && major <= NODE_KNOWN_MAX ? [OPTIMISE_AFTER_CALLS, HEAP_GROWING, NO_PRETENURING] : [];
}
