import { runClientSchedule } from '../../client/ClientSchedule';
import { CLIENT_PLANTS, type ClientPlant } from '../../client/plants';
import { PROFILES, usesBusyKey, usesLocks } from '../../client/profiles';
import { playStory } from '../../scenarios/stories/stories';
import { seedWithExpiry } from '../../simulator/expiry/expiryPlan';
import { seedWithPairs } from '../../simulator/pairs/pairPlan';
import { UnfitPlantError, type Plant } from '../../simulator/Plant';
import { runSchedule } from '../../simulator/Schedule';
import { seedWithTransactions } from '../../simulator/transactions/bankPlan';
import { plants } from '../plants';
import type { PlantSearch } from './PlantSearch';
import { seedWithErasures } from '../../simulator/erasure/erasurePlan';

/** A simulator that needs more schedules than this to find a known bug would not find an unknown one. */
const SCHEDULES_MAX = 200;

/** As many for a bug that only some schedules can show, because the others change no members, or have no pairs. */
const FEATURE_SCHEDULES_MAX = 500;

/** The seeds that a scenario gets to show its bug. It needs several, since it leaves some events to chance. */
const SCENARIO_SEEDS_MAX = 10;

export const NODE_SEARCHES: readonly PlantSearch[] = [...plants.values()].map(searchInNodes);

export const CLIENT_SEARCHES: readonly PlantSearch[] = CLIENT_PLANTS.map(searchInClient);

/** Any failure of a schedule, or of the bug's scenario, catches a bug of the nodes. */
export function searchInNodes(plant: Plant): PlantSearch {
  const { name, story, scenario } = plant;
  return {
    simulator: 'nodes',
    name,
    story,
    defaultSeed: seedWithFeature(plant, 1),
    seedsFrom: (first) =>
      Array.from({ length: seedsMaxOf(plant) }, (_, at) => seedWithFeature(plant, first) + at).filter(
        (seed) => seedWithFeature(plant, seed) === seed,
      ),
    catches: async (seed) => (await failureOfNodes(seed, scenario, plant)) !== null,
    failureWithoutBug: (seed) => failureOfNodes(seed, scenario),
  };
}

function seedWithFeature(plant: Plant, from: number): number {
  const { needsErasures, needsExpiry, needsTransactions, needsPairs } = plant;
  if (needsErasures === true) return seedWithErasures(from);
  if (needsExpiry === true) return seedWithExpiry(from);
  if (needsTransactions === true) return seedWithTransactions(from);
  return needsPairs === true ? seedWithPairs(from) : from;
}

function seedsMaxOf(plant: Plant): number {
  if (plant.scenario !== undefined) return SCENARIO_SEEDS_MAX;
  const needsFeature =
    plant.changesMembers ??
    plant.needsPairs ??
    plant.needsTransactions ??
    plant.needsExpiry ??
    plant.needsErasures;
  return needsFeature === true ? FEATURE_SCHEDULES_MAX : SCHEDULES_MAX;
}

async function failureOfNodes(seed: number, scenario?: string, plant?: Plant): Promise<string | null> {
  if (scenario === undefined)
    return (await runSchedule({ seed, size: null, plant: plant ?? null, only: null, words: false })).failure;
  try {
    await playStory(scenario, seed, plant);
    return null;
  } catch (thrown) {
    if (thrown instanceof UnfitPlantError) throw thrown;
    return String(thrown);
  }
}

/** Only its own rule catches a bug of the client. The search stays in the profile of its first seed. */
function searchInClient(plant: ClientPlant): PlantSearch {
  const { name, story, rule } = plant;
  return {
    simulator: 'client',
    name,
    story,
    defaultSeed: 0,
    seedsFrom: (first) =>
      Array.from({ length: SCHEDULES_MAX }, (_, at) => first + at * stepFrom(first, rule)),
    catches: async (seed) => (await failureOfClient(seed, plant))?.includes(`${rule}: `) === true,
    failureWithoutBug: (seed) => failureOfClient(seed, null),
  };
}

/** The distance to the next seed with the same profile and features: see client/profiles.ts. */
function stepFrom(seed: number, rule: string): number {
  if (usesLocks(seed)) return 1000;
  if (usesBusyKey(seed)) return 16 * PROFILES.length;
  return rule === 'Transactions' ? 4 * PROFILES.length : PROFILES.length;
}

async function failureOfClient(seed: number, plant: ClientPlant | null): Promise<string | null> {
  return (await runClientSchedule({ seed, plant, words: false })).failure;
}
