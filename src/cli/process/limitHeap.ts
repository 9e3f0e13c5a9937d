import { TRANSFER_HEAP_GROWTH_PERCENT, TRANSFER_YOUNG_BYTES } from '../../limits';
import { avoidFastApiCalls, limitYoungGeneration, setHeapGrowth } from '../../system/v8Flags';

/**
 * Keeps the heap small in a command that reads or writes a whole log. V8 would let it grow, though it holds
 * few logs at a time. It also avoids a crash of V8, which collections in optimised code can cause.
 */
export function limitHeap(): void {
  avoidFastApiCalls();
  setHeapGrowth(TRANSFER_HEAP_GROWTH_PERCENT);
  limitYoungGeneration(TRANSFER_YOUNG_BYTES);
}
