/**
 * All flags of V8 that a running process changes. Node.js warns that such a change can crash a process. No
 * crash is known, but MOKKA_V8_FLAGS=off sets none. docs/performance.md has the gain of each.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/**
 * The major version of Node.js that gets flags. Any version may change them, V8 reports unknown ones on
 * stderr, and no program can ask for them beforehand.
 */
const KNOWN_VERSION = '26.';

let youngObserver: PerformanceObserver | undefined;

/**
 * Lets the young generation double while it holds fewer bytes than this. A running process cannot set that
 * size. It can only stop the growth, so this checks the size after each collection.
 */
export function limitYoungGeneration(bytes: number): void {
  if (!maySetFlags()) return;
  let factor = 0;
  const fit = (): void => {
    const before = factor;
    factor = youngCapacity() < bytes ? 2 : 1;
    if (factor !== before) setFlag(`--semi-space-growth-factor=${factor}`);
  };
  fit();
  youngObserver?.disconnect();
  youngObserver = bytes > 0 ? new PerformanceObserver(fit) : undefined;
  youngObserver?.observe({ type: 'gc' });
}

/** V8 collects the whole heap when it has grown by this percentage of the data that survived last time. */
export function setHeapGrowth(percent: number): void {
  setFlag(`--heap-growing-percent=${percent}`);
}

/** Makes all objects begin in the young generation, however long earlier ones from the same code lived. */
export function stopPretenuring(): void {
  setFlag('--no-allocation-site-pretenuring');
}

/**
 * V8 aborts the process if it must drop optimised code during a fast call of a native
 * function: "Lazy deopt after a fast API call". `Buffer.byteLength` did so on 26.10, and `copy` on 26.15.
 * Code that is optimised from now on calls such functions in the usual way.
 */
export function avoidFastApiCalls(): void {
  setFlag('--no-turbo-fast-api-calls');
}

/** The generation takes up to twice this memory, since a collection copies its objects. */
function youngCapacity(): number {
  const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
  return young === undefined ? 0 : young.space_used_size + young.space_available_size;
}

/** A mistyped value counts as `off`, since the first flags are set before a node checks its variables. */
function maySetFlags(): boolean {
  return (
    process.versions.node.startsWith(KNOWN_VERSION) && (process.env['MOKKA_V8_FLAGS'] ?? 'on').trim() === 'on'
  );
}

function setFlag(flag: string): void {
  if (maySetFlags()) setFlagsFromString(flag);
}
