/**
 * The number of items at the beginning of a list that fulfil a condition, found by binary search. After the
 * first item that does not fulfil it, no other may.
 */
export function countLeading<Item>(
  list: readonly Item[],
  holds: (item: Item, itemsBefore: number) => boolean,
): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const item = list[middle];
    if (item !== undefined && holds(item, middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
