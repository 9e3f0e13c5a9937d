import { playStory } from '../scenarios/stories/stories';
import { seedWithExpiry } from '../simulator/expiry/expiryPlan';
import { seedWithPairs } from '../simulator/pairs/pairPlan';
import { UnfitPlantError, type Plant } from '../simulator/Plant';
import { runSchedule } from '../simulator/Schedule';
import { seedWithTransactions } from '../simulator/transactions/bankPlan';

/** A simulator that needs more schedules than this to find a known bug would not find an unknown one. */
const SCHEDULES_MAX = 200;

/** As many for a bug that only a share of the schedules can show, because the others change no members, or have no pairs. */
const CHANGES_SCHEDULES_MAX = 500;

/** The seeds that a scenario gets to show its bug. It needs several, since it leaves some events to chance. */
const SCENARIO_SEEDS_MAX = 10;

/** Where to begin, so that a bug is found at once; any other seed would do, and take longer. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'level-before-quorum': 20,
  'two-changes-at-once': 10_040,
  'change-before-own-commit': 10_037,
  'register-before-disk': 10_023,
  'learner-counts': 10_040,
  'removed-member-counts': 10_027,
  'wiped-member-allows-change': 10_150,
  'late-confirmation-dropped': 10_000,
  'readmit-under-older-register': 10_196,
  'message-of-later-release': 296,
  'double-vote': 164,
  'forget-vote': 143,
  'no-pre-vote': 4,
  'wiped-member-votes': 97,
  'readmit-before-commit': 24,
  'identity-before-commit': 68,
  'rejoining-member-votes': 6,
  'skip-segment-sync': 10,
  'skip-segment-name': 10,
  'retire-before-sync': 68,
  'extent-before-sync': 21,
  'floor-drops-more': 1442,
  'condition-before-retry': 151,
  'room-unasked': 43,
  'commit-old-term-by-counting': 3,
  'key-before-tail': 3,
  'trim-before-commit': 6,
  'stored-though-full': 2,
  'skip-marker-name': 2,
  'skip-journal-sync': 2,
  'trim-forgets-pushes': 28,
  'receipts-with-gap': 100_296,
  'list-skips-neighbour': 21,
  'position-skips-log': 42,
  'history-hides-floor': 68,
  'vote-for-older-log': 11,
  'full-refuses-trim': 40,
  'age-by-own-clock': 627,
  'dates-by-own-clock': 627,
  'retains-fewer-logs': 313,
  'retains-fewer-bytes': 35,
  'retains-more': 16,
  'trim-before-copies': 30_002,
  'copy-of-deleted-pair': 30_962,
  'pairs-before-own-commit': 30_381,
  'if-index-before-tail': 30_076,
  'pairs-without-limit': 30_151,
  'checkpoint-loses-pair': 30_022,
  'run-sent-in-part': 40_011,
  'read-inside-run': 40_002,
  'condition-before-staged': 40_022,
  'renewal-keeps-timer': 60_012,
  'time-before-level': 60_016,
  'checkpoint-drops-time': 60_122,
  'told-out-of-order': 16,
  'late-failure-ignored': 59,
  'record-during-sync': 10,
  'closing-during-sync': 7,
  'trim-overtakes-appends': 10,
  'opening-ahead-of-disk': 7,
  'trims-before-needed-is-known': 3,
};

/** Whether a schedule, or the scenario of a plant, fails with this seed. */
export async function fails(
  seed: number,
  scenario: string | undefined,
  plant: Plant | undefined,
): Promise<boolean> {
  if (scenario === undefined) {
    const { failure } = await runSchedule({
      seed,
      size: null,
      plant: plant ?? null,
      only: null,
      words: false,
    });
    return failure !== null;
  }
  return playStory(scenario, seed, plant).then(
    () => false,
    (thrown: unknown) => {
      if (thrown instanceof UnfitPlantError) throw thrown;
      return true;
    },
  );
}

/** Searches for a seed that fails with the planted bug, and passes without it. */
export async function expectCaught(plant: Plant): Promise<void> {
  const { scenario, changesMembers, needsPairs, needsTransactions, needsExpiry } = plant;
  const from = (first: number): number => {
    if (needsExpiry === true) return seedWithExpiry(first);
    if (needsTransactions === true) return seedWithTransactions(first);
    return needsPairs === true ? seedWithPairs(first) : first;
  };
  let seed = from(FIRST_SEEDS[plant.name] ?? 1);
  const schedules =
    (changesMembers ?? needsPairs ?? needsTransactions ?? needsExpiry) === true
      ? CHANGES_SCHEDULES_MAX
      : SCHEDULES_MAX;
  const last = seed + (scenario === undefined ? schedules : SCENARIO_SEEDS_MAX) - 1;
  while (seed <= last && !(await fails(seed, scenario, plant))) seed = from(seed + 1);
  expect(seed).toBeLessThanOrEqual(last);
  // It is the bug that is caught, not the schedule that is wrong.
  expect(await fails(seed, scenario, undefined)).toBe(false);
}
