import os from 'node:os';
import type { LogClient } from '../../../../src/client';
import { Backlog } from '../../../../src/client/consumers/Backlog';
import { EVENT_OVERHEAD_LENGTH } from '../../../../src/client/consumers/consumerLimits';
import { ConsumerStore } from '../../../../src/client/consumers/ConsumerStore';
import { EventReads } from '../../../../src/client/consumers/EventReads';
import { working } from '../../../../src/client/consumers/ownProcess';
import { recordKeysOf } from '../../../../src/shared/consumers/records';
import { Saves } from '../../../../src/client/consumers/Saves';
import { uncaughtListeners } from '../../../../src/client/consumers/uncaughtExceptions';
import { Random } from '../../../support/Random';
import { HARM_SEEDS, OPERATOR_SEEDS, profileOf, usesWaitsAndBatches } from '../profiles';
import { redefine, undoAll, wrap, type Undo } from '../wrap';

export const NAME = 'mailer';
export const RECORDS = recordKeysOf(NAME);

/** Handlers read and write this pair, and programs write it too. */
export const SHARED_KEY = 'shared';

/** The consumer that a seed chooses. */
export interface ConsumerPlan {
  readonly order: 'key' | 'log';
  readonly keyPrefix: string;
  readonly keys: readonly string[];
  /** How many instances run side by side. */
  readonly instances: number;
  /** How many events of a thousand have a handler that uses `tx`, and how many fail at first. */
  readonly withTx: number;
  readonly failing: number;
  /** A trim stays before this field of the saved progress; null: it may remove any log. */
  readonly trimsBefore: 'needed' | 'next' | null;
  /** How many events of a key fit into memory, and how many logs on a page of a read by key. */
  readonly keyEvents: number;
  readonly pageLogs: number;
  /** How many commits of a thousand end with an unknown outcome, beside those that faults cause. */
  readonly inDoubt: number;
  /** Whether a request may take a second without a fault. */
  readonly isSlow: boolean;
  readonly hasOperator: boolean;
  /** How many of a thousand actions of the operator are resets. */
  readonly resets: number;
  /** A few events crash their process, or block it past its lock. Or each one blocks it for a short time. */
  readonly harm: 'crash' | 'long block' | 'short blocks' | null;
  /** Whether marks replace saves although few keys are behind. */
  readonly prefersMarks: boolean;
  /** Each instance takes one of these as `minAgeMs`, so a takeover may raise it. */
  readonly minAges: readonly number[];
  /** How many events of a thousand get RetryLater at first, and how many instances use `consumeBatches`. */
  readonly postponed: number;
  readonly withBatches: number;
}

export function consumerPlanOf(seed: number): ConsumerPlan {
  const random = new Random(seed, 'consumer');
  const hasOperator = seed >= OPERATOR_SEEDS;
  const plan: ConsumerPlan = {
    order: random.perMille(200) ? 'log' : 'key',
    keyPrefix: random.pick(['', 'event/']),
    keys: Array.from({ length: random.pick([2, 4, 12]) }, (_, at) => `event/${at}`),
    instances: random.pick([1, 2, 2, 3]),
    withTx: random.pick([0, 300, 700, 1000]),
    failing: random.pick([10, 50, 150]),
    trimsBefore:
      !hasOperator && random.perMille(800) ? 'needed' : random.pick(['next', 'next', null] as const),
    keyEvents: random.pick([1, 2, 4, 500]),
    pageLogs: random.pick([1, 3, 500]),
    inDoubt: profileOf(seed).faults === 'none' ? 0 : random.pick([0, 10, 50]),
    isSlow: profileOf(seed).callWithin >= 60_000,
    hasOperator,
    resets: random.pick([0, 0, 100]),
    harm: null,
    prefersMarks: random.perMille(400),
    ...(usesWaitsAndBatches(seed) ? waitsAndBatchesOf(seed) : { minAges: [], postponed: 0, withBatches: 0 }),
  };
  if (seed < HARM_SEEDS || hasOperator || plan.isSlow) return plan;
  const harm = random.pick(['crash', 'crash', 'long block', 'short blocks'] as const);
  return { ...plan, harm, trimsBefore: 'needed', inDoubt: 0 };
}

function waitsAndBatchesOf(seed: number) {
  const random = new Random(seed, 'waits and batches');
  const withBatches = random.pick([0, 0, 700, 1000]);
  return {
    minAges: random.pick([[0], [300], [0, 1000, 4000]]),
    postponed: random.pick([0, 50, 200]),
    withBatches,
    ...(withBatches > 0 && { order: 'log' as const }),
  };
}

const stores = new WeakMap<LogClient, ConsumerStore>();

/** The generation in which the instance of this client works. A handler is not told that. */
export function generationAt(client: LogClient): string {
  return stores.get(client)?.generation ?? '';
}

/** Shrinks a consumer's limits, so that few events reach them. Gives its lock the same value in each run. */
export function simulateConsumers({ keyEvents, pageLogs, prefersMarks }: ConsumerPlan): Undo {
  const reads = EventReads.prototype as unknown as { page: EventReads['page'] };
  // The simulated processes share their globals, so each instance would seem to wait for its own process.
  const instances = Object.assign(working(), { add: () => undefined });
  return undoAll([
    () => Reflect.deleteProperty(instances, 'add'),
    // A crashed instance leaves its listener, which would keep the whole schedule in memory.
    () => uncaughtListeners().clear(),
    redefine(Backlog.prototype, 'keyBudget', (keyEvents + 0.5) * EVENT_OVERHEAD_LENGTH),
    redefine(Saves.prototype as unknown as { isMarkSmaller: boolean }, 'isMarkSmaller', prefersMarks),
    wrap(reads, 'page', (page, _, keys, from, to, limit) => page(keys, from, to, Math.min(limit, pageLogs))),
    wrap(ConsumerStore.prototype, 'open', (open, store, ...parameters) => {
      stores.set(store['settings'].log, store);
      return open(...parameters);
    }),
    wrap(os, 'hostname', () => 'unknown'),
    redefine(process, 'pid', 1),
  ]);
}
