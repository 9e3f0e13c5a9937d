import { RENEWABLE_MS_MAX } from '../../../../src/shared/limits';
import type { Random } from '../../../support/Random';
import type { PushPlan } from '../clients/Clients';

const MS = 1000;

/**
 * Schedules have pairs with a TTL from this seed on, if it ends with one of these digits. Those with 2 have
 * transactions too.
 */
const EXPIRY_FROM_SEED = 60_000;
const LAST_DIGITS = [2, 6];

/** Other clients put and delete the first two as well. */
const KEYS = ['a/1', 'b', 'lock/1', 'lock/2', 'lock/3', 'lock/é'];

/** A put with a TTL, and its renewals. */
export interface HolderPlan {
  readonly put: PushPlan & { readonly key: string; readonly ttlMs: number };
  /** Each is sent this long after the one before, or after the answer to the put, µs. */
  readonly renewals: readonly { readonly after: number; readonly node: number }[];
}

export function hasExpiry(seed: number): boolean {
  return seed >= EXPIRY_FROM_SEED && LAST_DIGITS.includes(seed % 10);
}

/** The first seed with expiry from this one on. */
export function seedWithExpiry(from: number): number {
  let seed = Math.max(from, EXPIRY_FROM_SEED);
  while (!hasExpiry(seed)) seed++;
  return seed;
}

export function holderStepsOf(
  random: Random,
  size: number,
  endAt: number,
): { at: number; kind: 'holder'; plan: HolderPlan }[] {
  const steps = [];
  const pause = random.pick([150, 400]);
  for (let at = random.pick([100, 100, 1500]) * MS; at < endAt; at += random.below(2 * pause) * MS)
    steps.push({ at, kind: 'holder' as const, plan: holderOf(random, size, steps.length + 1) });
  return steps;
}

/** Many renewals come at about the moment of the expiry. */
function holderOf(random: Random, size: number, number: number): HolderPlan {
  const ttlMs = random.pick([1000, 1000, 1000, 1300, RENEWABLE_MS_MAX + 1]);
  const put = {
    key: random.pick(KEYS),
    value: `h${number}`,
    kv: 'put' as const,
    ttlMs,
    ifIndex: random.perMille(600) ? 0 : undefined,
    named: { session: String(number).padStart(16, 'f'), nonce: number },
    bringsSince: true,
    nodes: Array.from({ length: random.between(1, 3) }, () => random.below(size)),
    deadline: random.pick([500, 3000]),
    patience: random.pick([30, 400, 2500]) * MS,
  };
  const renewals = Array.from({ length: random.below(5) }, () => ({
    after: (random.perMille(500) ? random.between(100, 600) : random.between(950, 1150)) * MS,
    node: random.below(size),
  }));
  return { put, renewals };
}
