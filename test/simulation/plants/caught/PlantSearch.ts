/** How to find a seed that catches one planted bug. */
export interface PlantSearch {
  readonly simulator: 'nodes' | 'client';
  readonly name: string;
  readonly story: string;
  /** Where the search begins while no seed is saved. */
  readonly defaultSeed: number;
  /** The seeds to try, in order. */
  seedsFrom(first: number): readonly number[];
  catches(seed: number): Promise<boolean>;
  /** Returns null if the seed passes. */
  failureWithoutBug(seed: number): Promise<string | null>;
}

/** Returns the first seed that catches the bug, and throws if none does. */
export async function findSeed(search: PlantSearch, first: number): Promise<number> {
  const seeds = search.seedsFrom(first);
  for (const seed of seeds) if (await search.catches(seed)) return seed;
  throw new Error(`none of ${seeds.length} seeds from ${first} on catches the bug`);
}

/** Throws if a seed fails without the bug too. Such a seed has found another fault. */
export async function checkWithoutBug(search: PlantSearch, seed: number): Promise<void> {
  const failure = await search.failureWithoutBug(seed);
  if (failure !== null) throw new Error(`seed ${seed} fails without the bug too: ${failure}`);
}
