import type { KeyOptions } from '../../../../src/api';
import { Random } from '../../../support/Random';
import type { ClientStep } from '../clients/clientSteps';
import { hasPairs } from '../pairs/pairPlan';

const MS = 1000;

/** Lower seeds keep the schedules that tests name. */
const ERASURES_FROM_SEED = 6_000_000;

/** Keys of plain appends and of pairs. A prefix is refused unless its pairs happen to be deleted. */
const TARGETS: readonly KeyOptions[] = [
  ...['key', 'key', 'other-key', 'a', 'a', 'a/1', 'a/é'].map((key) => ({ key })),
  ...['other', 'a/', 'k', 'a'].map((keyPrefix) => ({ keyPrefix })),
];

/** Half of the later schedules with pairs have erasures. */
export function hasErasures(seed: number): boolean {
  return seed >= ERASURES_FROM_SEED && hasPairs(seed) && new Random(seed, 'erasures').perMille(500);
}

/** The first seed with erasures from this one on. */
export function seedWithErasures(from: number): number {
  let seed = Math.max(from, ERASURES_FROM_SEED);
  while (!hasErasures(seed)) seed++;
  return seed;
}

export function erasureStepsOf(random: Random, size: number, endAt: number): ClientStep[] {
  const steps: ClientStep[] = [];
  const pause = random.pick([100, 300, 1000]);
  for (let at = 400 * MS; at < endAt; at += random.between(1, 2 * pause) * MS)
    steps.push({ at, kind: 'erase', node: random.below(size), keys: random.pick(TARGETS) });
  return steps;
}
