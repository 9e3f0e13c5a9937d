/**
 * firstSeeds.json has a seed that catches each planted bug, so that a test needs only one schedule. A change of the
 * code can move that schedule. The seed is then stale, and the test searches from it on.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PlantSearch } from './PlantSearch';
import { CLIENT_SEARCHES, NODE_SEARCHES } from './searches';

export const FIRST_SEEDS_FILE = join(__dirname, 'firstSeeds.json');

type FirstSeeds = Record<PlantSearch['simulator'], Record<string, number>>;

function read(file: string): FirstSeeds {
  return JSON.parse(readFileSync(file, 'utf8')) as FirstSeeds;
}

export function firstSeedOf({ simulator, name, defaultSeed }: PlantSearch, file = FIRST_SEEDS_FILE): number {
  return read(file)[simulator][name] ?? defaultSeed;
}

/** Saves one seed. It also sorts the file, and removes the bugs that no longer exist. */
export function saveFirstSeed({ simulator, name }: PlantSearch, seed: number, file: string): void {
  const seeds = read(file);
  seeds[simulator][name] = seed;
  const kept = { nodes: seedsOf(NODE_SEARCHES, seeds.nodes), client: seedsOf(CLIENT_SEARCHES, seeds.client) };
  writeFileSync(file, `${JSON.stringify(kept, null, 2)}\n`);
}

function seedsOf(searches: readonly PlantSearch[], seeds: Record<string, number>): object {
  const names = searches.map(({ name }) => name).sort();
  return Object.fromEntries(names.map((name) => [name, seeds[name]]));
}
