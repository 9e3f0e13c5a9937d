import { avoidFastApiCalls, limitYoungGeneration, setHeapGrowth } from '../../system/v8Flags';
import { MiB } from '../../limits/bytes';

/**
 * The heap is collected when it has grown by this percentage of its live data. V8 would wait for up to 300 %.
 */
const TRANSFER_HEAP_GROWTH_PERCENT = 100;

/**
 * V8's young generation grows no further once it holds this many bytes. With 1 MiB an import needs 40 % more
 * CPU.
 */
const TRANSFER_YOUNG_BYTES = 6 * MiB;

/**
 * Keeps the heap small in a command that reads or writes a whole log. V8 would let it grow, though it holds
 * few logs at a time. It also avoids a crash of V8, which collections in optimised code can cause.
 */
export function limitHeap(): void {
  avoidFastApiCalls();
  setHeapGrowth(TRANSFER_HEAP_GROWTH_PERCENT);
  limitYoungGeneration(TRANSFER_YOUNG_BYTES);
}
