/** Finds the erased events in the saved records of consumers. Any node can do that. */
import { isErased, isPutAt, isReservedLog, type Entry } from '../../entry/Entry';
import { mayCover, type OrderReach } from '../../entry/order';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import { theConsumer } from '../../shared/consumers/consumerWords';
import { CONSUMERS_PREFIX } from '../../shared/consumers/records';
import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { ERASURE_WAIT_MS } from '../../shared/limits';
import { RequestError } from '../../shared/requestErrors';
import { EventRecords } from './EventRecords';
import { readConsumers } from './readConsumers';

/** The single logs that one turn of the event loop reads. Each may need a block from the disk. */
export const READS_A_TURN = 16;

/** The pause between two looks at a consumer's records, ms. The leader deletes thousands in that time. */
const LOOK_AGAIN_MS = 100;

export function isErasedEvent(entry: Entry): boolean {
  return isErased(entry) && !isPutAt(entry.bytes, 0) && !isReservedLog(entry);
}

/** Stands for every order that a node has committed. */
export function allOrdersOf(node: ConsumerNode): OrderReach {
  return { key: '', isPrefix: true, to: node.erasedTo(), keptPrefixes: [] };
}

/**
 * Waits until the leader has deleted the records of erased events. An order spares present records, so their
 * error texts would stay.
 *
 * @throws RequestError BUSY after ERASURE_WAIT_MS
 */
export async function untilRecordsAreDeleted(node: ConsumerNode): Promise<void> {
  const endsAt = performance.now() + ERASURE_WAIT_MS;
  for (;;) {
    const consumer = await firstWithErasedEvents(node);
    if (consumer === null) return;
    if (performance.now() >= endsAt)
      throw new RequestError('BUSY', {
        cause: `${theConsumer(consumer)} still has records of erased events`,
        outcome: 'nothing was erased',
        advice: 'try again when the command consumers no longer lists them',
      });
    await new Promise((resolve) => setTimeout(resolve, LOOK_AGAIN_MS));
  }
}

async function firstWithErasedEvents(node: ConsumerNode): Promise<SavedConsumer | null> {
  for await (const consumer of readConsumers(node.reads, CONSUMERS_PREFIX))
    if (await hasErasedEvents(node, consumer, reachOf(consumer, [allOrdersOf(node)]))) return consumer;
  return null;
}

/** The last log up to which these orders may have erased unfinished events of a consumer; 0 if none. */
export function reachOf({ control, needed, lockedBy }: SavedConsumer, orders: readonly OrderReach[]): number {
  if (control === null || lockedBy !== null) return 0;
  const to = orders.reduce((max, each) => Math.max(max, mayCover(each, control.keyPrefix) ? each.to : 0), 0);
  return to < (needed ?? Infinity) ? 0 : to;
}

/** Whether the records of a consumer have erased events up to this log. @throws RequestError */
export async function hasErasedEvents(
  node: ConsumerNode,
  { name, progress }: SavedConsumer,
  to: number,
): Promise<boolean> {
  if (progress === null || to === 0) return false;
  const records = new EventRecords(node.reads.pairs, name, progress.generation);
  const indexes = Object.values(progress.behind);
  await records.eachWaiting(({ index }) => indexes.push(index));
  await records.eachDead(({ index }) => indexes.push(index));
  const found = erasedAmong(
    node,
    indexes.values().filter((index) => index <= to),
  );
  return (await found.next()).done !== true;
}

export async function* erasedAmong(
  { reads }: Pick<ConsumerNode, 'reads'>,
  indexes: Iterable<number>,
): AsyncGenerator<number, void> {
  let count = 0;
  for (const index of indexes) {
    if (++count % READS_A_TURN === 0) await reads.turn();
    if (index > reads.floor.logNumber && reads.readFrom(index, 1, 1).some(isErasedEvent)) yield index;
  }
}
