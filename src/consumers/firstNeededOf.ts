import { mayCover, type ErasureOrder } from '../entry/order';
import type { GuardedNode } from '../mokka/requests/KeptLogs';
import type { SavedConsumer } from '../shared/consumers/SavedConsumer';
import { nameOf } from './backlog/Backlog';
import { isEvent, stepOfPrefix } from './backlog/EventReads';

/**
 * The first log of a rule's order that a consumer may need; Infinity if there is none. One step of a search
 * passes the logs that are no such events, since a consumer that has caught up stays before its own records.
 *
 * @throws RequestError
 */
export async function firstNeededOf(
  reads: GuardedNode['reads'],
  { needed, control }: SavedConsumer,
  order: ErasureOrder,
): Promise<number> {
  const { keyPrefix = '' } = control ?? {};
  if (needed === null || needed > order.to || !mayCover(order, keyPrefix)) return Infinity;
  await reads.turn();
  const prefix = Buffer.from(keyPrefix.length > order.key.length ? keyPrefix : order.key);
  const { entries, next } = stepOfPrefix(
    reads,
    prefix,
    Math.max(needed, order.after + 1, reads.floor.logNumber + 1),
  );
  const first = entries.find((each) => isEvent(each) && mayCover(order, nameOf(each)))?.logNumber ?? next;
  return first <= order.to ? first : Infinity;
}
