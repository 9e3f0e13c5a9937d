import type { LogLimits } from '../../../../src/mokka/context';
import type { Random } from '../../../support/Random';
import type { PushPlan } from '../clients/Clients';

const MS = 1000;

/** Schedules have transactions from this seed on, if it ends with one of these digits. All of them have pairs. */
const TRANSACTIONS_FROM_SEED = 40_000;
const LAST_DIGITS = [1, 2];

export const ACCOUNT_PREFIX = 'bank/';
export const ACCOUNTS = ['bank/0', 'bank/1', 'bank/2', 'bank/3'];
export const EVENT_KEYS = ['moves/0', 'moves/1', 'moves/2'];

/** No account has more bytes. */
const ACCOUNT_BYTES = 30;

/** A move of money. Each of its reads and tries goes to the next of its nodes. */
export interface MovePlan extends Pick<PushPlan, 'nodes' | 'deadline' | 'patience'> {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  /** The key of its event. */
  readonly event: string;
  /** Whether it reads the last event of that key. */
  readonly readsEvent: boolean;
  /** More logs, so that runs differ in length. */
  readonly notes: number;
  /** A further condition names a log that is this far after its reads. So its refusals may not be final. */
  readonly ahead: number;
}

export type BankStep =
  | { readonly kind: 'move'; readonly plan: MovePlan }
  /** Reads each account at another time, and then checks them. */
  | { readonly kind: 'audit'; readonly nodes: readonly number[]; readonly pause: number }
  | { readonly kind: 'watch'; readonly node: number }
  /** An acknowledged move is sent again. */
  | { readonly kind: 'repeatMove'; readonly node: number; readonly draw: number };

export function hasTransactions(seed: number): boolean {
  return seed >= TRANSACTIONS_FROM_SEED && LAST_DIGITS.includes(seed % 10);
}

/** The first seed with transactions from this one on. */
export function seedWithTransactions(from: number): number {
  let seed = Math.max(from, TRANSACTIONS_FROM_SEED);
  while (!hasTransactions(seed)) seed++;
  return seed;
}

/** The accounts alone do not reach these limits. So a healed cluster can put another pair. */
export function withRoomForAccounts(limits: Partial<LogLimits>): Partial<LogLimits> {
  const { PAIRS_MAX, PAIR_BYTES_MAX } = limits;
  if (PAIRS_MAX === undefined || PAIR_BYTES_MAX === undefined) return limits;
  return {
    ...limits,
    PAIRS_MAX: Math.max(PAIRS_MAX, ACCOUNTS.length + 1),
    PAIR_BYTES_MAX: Math.max(PAIR_BYTES_MAX, (ACCOUNTS.length + 1) * ACCOUNT_BYTES),
  };
}

export function bankStepsOf(
  random: Random,
  size: number,
  endAt: number,
): { at: number; kind: 'bank'; step: BankStep }[] {
  const steps = [];
  const pause = random.pick([30, 80, 200]);
  for (let at = random.pick([100, 100, 1500]) * MS; at < endAt; at += random.below(2 * pause) * MS)
    for (let burst = random.pick([1, 1, 3]); burst > 0; burst--)
      steps.push({ at, kind: 'bank' as const, step: stepOf(random, size) });
  return steps;
}

function stepOf(random: Random, size: number): BankStep {
  const node = random.below(size);
  const nodes = Array.from({ length: random.between(1, 4) }, () => random.below(size));
  if (random.perMille(200)) return { kind: 'audit', nodes, pause: random.pick([0, 10, 100]) * MS };
  if (random.perMille(40)) return { kind: 'watch', node };
  if (random.perMille(150)) return { kind: 'repeatMove', node, draw: random.below(1000) };
  const [from = '', to = ''] = random.shuffle([...ACCOUNTS]);
  const plan = {
    from,
    to,
    amount: random.between(1, 2),
    event: random.pick(EVENT_KEYS),
    readsEvent: random.perMille(400),
    notes: random.pick([0, 0, 1, 5]),
    ahead: random.perMille(150) ? random.between(1, 4) : 0,
    nodes,
    deadline: random.pick([100, 500, 3000]),
    patience: random.pick([5, 30, 400, 1500]) * MS,
  };
  return { kind: 'move', plan };
}
