import type { LogLimits } from '../../../../src/mokka/context';
import type { Random } from '../../../support/Random';
import type { PushPlan } from '../clients/Clients';
import type { ClientStep } from '../clients/clientSteps';

const MS = 1000;

/** Schedules have pairs from this seed on, if it ends with one of these digits. So the seeds that tests name keep their schedules. */
const PAIRS_FROM_SEED = 30_000;
const LAST_DIGITS = [1, 2, 6];

/** Plain appends have the first key too. The last two are in another order in UTF-16 than in UTF-8. */
const KEYS = ['key', 'a', 'a/1', 'a/2', 'b', 'a/é', 'a/\uff5e', 'a/\u{1f600}'];

export function hasPairs(seed: number): boolean {
  return seed >= PAIRS_FROM_SEED && LAST_DIGITS.includes(seed % 10);
}

/** The first seed with pairs from this one on. */
export function seedWithPairs(from: number): number {
  let seed = Math.max(from, PAIRS_FROM_SEED);
  while (!hasPairs(seed)) seed++;
  return seed;
}

/** So small that a few pairs reach them, need several copies, and are saved in checkpoints. */
export function pairLimitsOf(random: Random): Partial<LogLimits> {
  if (random.perMille(200)) return {};
  return {
    PAIRS_MAX: random.pick([3, 5, 100, 100]),
    PAIR_BYTES_MAX: random.pick([120, 10_000, 10_000]),
    COPY_BYTES_MAX: random.pick([1, 80, 1000]),
    PAIR_STEP_ENTRIES: random.pick([1, 3, 100]),
    CHECKPOINT_AFTER_BYTES: random.pick([1, 500, 3000]),
  };
}

/** Puts and deletes, alone and in order; gets, pages and backups. */
export function pairStepsOf(random: Random, size: number, endAt: number): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([20, 50, 120]);
  for (let at = random.pick([100, 100, 1500]) * MS; at < endAt; at += random.below(2 * pause) * MS) {
    // The last keys are seldom written, so that they outlive several trims.
    const key = random.pick(KEYS.slice(0, random.pick([2, KEYS.length])));
    for (let burst = random.pick([1, 1, 1, 3]); burst > 0; burst--)
      steps.push(
        random.perMille(500) ? readOf(random, at, size) : writeOf(random, at, size, key, steps.length + 1),
      );
  }
  return steps;
}

function readOf(random: Random, at: number, size: number): ClientStep {
  const node = random.below(size);
  if (random.perMille(150)) return { at, kind: 'backup', node };
  if (random.perMille(500)) return { at, kind: 'pair', node, key: random.pick(KEYS) };
  const options = {
    keyPrefix: random.pick(['', '', 'a', 'a/', 'c']),
    after: random.perMille(300) ? random.pick(KEYS) : undefined,
    limit: random.pick([1, 3, 1000, 1000]),
  };
  return { at, kind: 'pairs', node, options };
}

function writeOf(random: Random, at: number, size: number, key: string, number: number): ClientStep {
  const session = String(number).padStart(16, 'd');
  const tries = {
    nodes: Array.from({ length: random.between(1, 4) }, () => random.below(size)),
    deadline: random.pick([100, 500, 3000, 6000]),
    patience: random.pick([5, 30, 400, 2500]) * MS,
  };
  const ifIndex = random.perMille(550)
    ? random.pick(['known', 'known', 0, random.below(30)] as const)
    : undefined;
  const put = { key, kv: 'put', value: `p${number}`.padEnd(random.pick([0, 10, 40]), '_'), ifIndex } as const;
  if (random.perMille(100)) {
    const others = [1, 2].map((place) => ({
      key: random.pick(KEYS),
      kv: put.kv,
      value: `p${number}.${place}`,
    }));
    return { at, kind: 'sequence', plan: { session, pushes: random.shuffle([put, ...others]), ...tries } };
  }
  const named: PushPlan = { ...put, ...tries, named: { session, nonce: number }, bringsSince: true };
  const unnamed: PushPlan = { ...named, named: null, nodes: tries.nodes.slice(0, 1) };
  const empty: PushPlan = { ...named, value: '', kv: random.perMille(850) ? 'delete' : 'put' };
  return { at, kind: 'push', plan: random.pick([named, unnamed, empty]) };
}
