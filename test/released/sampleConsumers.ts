/** Runs the consumers of a release's samples with today's client. */
import {
  consume,
  consumeBatches,
  listConsumers,
  type ConsumedEvent,
  type ConsumeOptions,
  type Consumer,
} from '../../src/client';
import { all } from '../support/all';
import type { SampleCluster } from './SampleCluster';
import { readJson } from './samples';

/** An item of `consumers.json`. */
export interface SampleConsumer {
  readonly name: string;
  readonly options: Pick<ConsumeOptions, 'keyPrefix' | 'order' | 'minAgeMs'> & {
    readonly maxEvents?: number;
  };
  /** Its handler adds each event's index to the list in the pair `seen/NAME/KEY`. */
  readonly usesTx?: boolean;
  /** It has the token for `billing/`, and a `source`. */
  readonly isConfined?: boolean;
  readonly isBatch?: boolean;
  /** What the context of its next batch must have. */
  readonly finishedBefore?: number;
  /** The index that it was reset to. */
  readonly from?: number;
  readonly remaining: readonly number[];
  /** By the index of the event. */
  readonly failedAttempts: Readonly<Record<number, number>>;
}

/** An item of `events.json`. */
export interface SampleEvent {
  readonly index: number;
  readonly key: string;
  readonly value: string;
  readonly id: string;
}

type Call = SampleEvent & { readonly attempt: number };

export interface Instance {
  readonly consumer: Consumer;
  /** Each event that the handler got. */
  readonly calls: readonly Call[];
  /** The `finishedBefore` of each batch. */
  readonly batches: readonly (number | null)[];
  readonly errors: readonly unknown[];
}

export function startInstance(nodes: SampleCluster, sample: SampleConsumer): Instance {
  const { name, usesTx = false, isConfined = false, isBatch = false } = sample;
  const calls: Call[] = [];
  const batches: (number | null)[] = [];
  const errors: unknown[] = [];
  const log = isConfined ? nodes.clientOf(0, nodes.tokenOfBilling) : nodes.log;
  const onError = (error: unknown) => errors.push(error);
  // A lock that a busy machine loses would repeat events.
  const options = { ...sample.options, source: nodes.log, ttlMs: 300_000, onError };
  const record = ({ index, key, value, id }: ConsumedEvent, attempt: number) =>
    calls.push({ index, key, value, id, attempt });
  const consumer = isBatch
    ? consumeBatches(log, name, options, (events, { attempt, finishedBefore }) => {
        batches.push(finishedBefore);
        for (const event of events) record(event, attempt);
      })
    : consume(log, name, options, async (event, { tx, attempt }) => {
        record(event, attempt);
        if (!usesTx) return;
        const seen = tx.kv<number[]>(`seen/${name}/`, JSON);
        seen.put(event.key, [...((await seen.get(event.key))?.value ?? []), event.index]);
      });
  return { consumer, calls, batches, errors };
}

/** Keeps the order within each key. */
export function byKey<Item extends { readonly key: string }>(items: readonly Item[]): Item[] {
  return items.toSorted((one, other) => one.key.localeCompare(other.key));
}

export function eventsOf({ version }: SampleCluster): SampleEvent[] {
  return readJson('events.json', version) as SampleEvent[];
}

/** The calls that a consumer's handler must still get. */
export function remainingCalls(nodes: SampleCluster, { remaining, failedAttempts }: SampleConsumer): Call[] {
  return eventsOf(nodes)
    .filter(({ index }) => remaining.includes(index))
    .map((event) => ({ ...event, attempt: (failedAttempts[event.index] ?? 0) + 1 }));
}

/**
 * Stops an instance when it has handled all events. It must have got exactly the remaining ones, in order.
 */
export async function expectRemaining(
  nodes: SampleCluster,
  sample: SampleConsumer,
  { consumer, calls, batches }: Instance,
): Promise<void> {
  const { name, options, remaining, isBatch = false, from = 1 } = sample;
  const { log } = nodes;
  await consumer.handled((await log.info()).committedIndex);
  await consumer.stop();

  const expected = remainingCalls(nodes, sample);
  expect(calls).toHaveLength(remaining.length);
  if (isBatch || options.order === 'log') expect(calls).toEqual(expected);
  else expect(byKey(calls)).toEqual(byKey(expected));
  expect(batches[0]).toBe(sample.finishedBefore);
  expect((await listConsumers(log, { name })).consumers).toMatchObject([{ failing: [], problems: [] }]);
  if (sample.usesTx !== true) return;
  const lists = await all(log.kv<number[]>(`seen/${name}/`, JSON).list());
  const own = eventsOf(nodes).filter(({ key, index }) => key.startsWith('order/') && index >= from);
  expect(byKey(lists).flatMap(({ value }) => value)).toEqual(byKey(own).map(({ index }) => index));
}
