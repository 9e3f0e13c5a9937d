import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { TRANSFER_HEAP_CHECK_MS, TRANSFER_HEAP_GROWTH_PERCENT, TRANSFER_YOUNG_BYTES } from '../../limits';

/**
 * The last major version of Node.js with which the flags of {@link limitHeap} were tried. V8 reports unknown
 * flags on stderr.
 */
const NODE_KNOWN_MAX = 26;

/**
 * Keeps V8's heap of this process small. With the defaults an import takes 200 to 270 MB, though it holds few
 * logs at a time.
 *
 * A running process cannot set the size of its young generation. It can only stop its growth.
 */
export function limitHeap(): void {
  if (Number.parseInt(process.versions.node, 10) > NODE_KNOWN_MAX) return;
  setFlagsFromString(`--heap-growing-percent=${TRANSFER_HEAP_GROWTH_PERCENT}`);
  const timer = setInterval(() => {
    const young = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space');
    if ((young?.space_size ?? 0) < TRANSFER_YOUNG_BYTES) return;
    setFlagsFromString('--semi-space-growth-factor=1');
    clearInterval(timer);
  }, TRANSFER_HEAP_CHECK_MS).unref();
}
