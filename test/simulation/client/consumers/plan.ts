import { LISTED_RECORDS_MAX } from '../../../../src/limits/work';
import { recordKeysOf } from '../../../../src/shared/consumers/records';
import { Random } from '../../../support/Random';
import { HARM_SEEDS, OPERATOR_SEEDS, profileOf, usesDeaths, usesWaitsAndBatches } from '../profiles';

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
  /** How many instances of a thousand have `shared`, and how many are a plain loop over HTTP. */
  readonly shared: number;
  readonly plain: number;
  /** How many events of a thousand have a handler that uses `tx`, and how many fail at first. */
  readonly withTx: number;
  readonly failing: number;
  /** A trim stays before this field of the saved progress; null: it may remove any log. */
  readonly trimsBefore: 'needed' | 'next' | null;
  /** How many events of a key fit into memory. */
  readonly keyEvents: number;
  /** How many commits of a thousand end with an unknown outcome, beside those that faults cause. */
  readonly inDoubt: number;
  /** Whether a request may take a second without a fault. */
  readonly isSlow: boolean;
  readonly hasOperator: boolean;
  /** How many of a thousand actions of the operator are resets. */
  readonly resets: number;
  /** A few events crash their process, or block it past its lock. Or each one blocks it for a short time. */
  readonly harm: 'crash' | 'long block' | 'short blocks' | null;
  /** Whether such a crash takes the leader too, as with `startNode`. */
  readonly crashesLeader: boolean;
  /** Replaces LISTED_RECORDS_MAX, so that few keys give the progress version 2. */
  readonly listedRecords: number;
  /** Each instance takes one of these as `minAgeMs`, so a takeover may raise it. */
  readonly minAges: readonly number[];
  /** How many events of a thousand get RetryLater at first, and how many instances use `consumeBatches`. */
  readonly postponed: number;
  readonly withBatches: number;
  /** Whether the seed is one for the following fields. */
  readonly hasDeaths: boolean;
  /** Each instance takes one of these as its option. */
  readonly maxAttempts: readonly (number | undefined)[];
  /** How many events of a thousand get GiveUp at first. */
  readonly givenUp: number;
  /** How many waiting records fit. One more fits if it is a dead one. */
  readonly room: number;
  /** How many of a thousand writes of the leader end its hold, before or after they are stored. */
  readonly brokenSaves: number;
}

const NO_DEATHS = { hasDeaths: false, maxAttempts: [undefined], givenUp: 0, room: Infinity, brokenSaves: 0 };

/** Whether each event that keeps failing dies. */
export function alwaysDies({ maxAttempts }: ConsumerPlan): boolean {
  return !maxAttempts.includes(undefined);
}

export function consumerPlanOf(seed: number): ConsumerPlan {
  const random = new Random(seed, 'consumer');
  const hasOperator = seed >= OPERATOR_SEEDS;
  const plan: ConsumerPlan = {
    order: random.perMille(200) ? 'log' : 'key',
    keyPrefix: random.pick(['', 'event/']),
    keys: Array.from({ length: random.pick([2, 4, 12]) }, (_, at) => `event/${at}`),
    instances: random.pick([1, 2, 2, 3, 4]),
    shared: random.pick([0, 700, 1000, 1000]),
    plain: random.pick([0, 0, 400]),
    withTx: random.pick([0, 300, 700, 1000]),
    failing: random.pick([10, 50, 150]),
    trimsBefore:
      !hasOperator && random.perMille(800) ? 'needed' : random.pick(['next', 'next', null] as const),
    keyEvents: random.pick([1, 2, 4, 500]),
    inDoubt: profileOf(seed).faults === 'none' ? 0 : random.pick([0, 10, 50]),
    isSlow: profileOf(seed).callWithin >= 60_000,
    hasOperator,
    resets: random.pick([0, 0, 100]),
    harm: null,
    crashesLeader: false,
    listedRecords: random.pick([0, 1, 2, LISTED_RECORDS_MAX]),
    ...(usesDeaths(seed) ? deathsOf(seed, hasOperator) : NO_DEATHS),
    ...(usesWaitsAndBatches(seed) ? waitsAndBatchesOf(seed) : { minAges: [], postponed: 0, withBatches: 0 }),
  };
  if (seed < HARM_SEEDS || hasOperator || plan.isSlow) return plan;
  const harm = random.pick(['crash', 'crash', 'long block', 'short blocks'] as const);
  const crashesLeader = harm === 'crash' && profileOf(seed).faults === 'none' && random.perMille(500);
  return { ...plan, harm, crashesLeader, plain: 0, trimsBefore: 'needed', inDoubt: 0 };
}

function deathsOf(seed: number, hasOperator: boolean) {
  const random = new Random(seed, 'deaths');
  const room = random.pick([Infinity, Infinity, Infinity, 1, 3]);
  const brokenSaves = profileOf(seed).faults === 'none' ? 0 : random.pick([0, 50, 200]);
  // Only an operator can make room that dead events have taken.
  if (room < Infinity && !hasOperator) return { ...NO_DEATHS, hasDeaths: true, room, brokenSaves };
  const maxAttempts = random.pick([[undefined], [1], [2], [3], [2, 4], [2, undefined]]);
  return { hasDeaths: true, maxAttempts, givenUp: random.pick([0, 50, 200]), room, brokenSaves };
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
