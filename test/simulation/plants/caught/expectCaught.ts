import { firstSeedOf } from './savedSeeds';
import { checkWithoutBug, findSeed, type PlantSearch } from './PlantSearch';

/**
 * Rejects unless a seed catches the bug. A stale seed only costs time, so it is printed and is no failure.
 *
 * The files plants.long.test.ts run each saved seed without its bug.
 */
export async function expectCaught(search: PlantSearch): Promise<void> {
  const saved = firstSeedOf(search);
  const seed = await findSeed(search, saved);
  if (seed === saved) return;
  await checkWithoutBug(search, seed);
  process.stderr.write(
    `STALE SEED: ${search.name} is caught by ${seed}, not by ${saved}. Run: npm run simulate -- --rewrite-seeds --plant ${search.name}\n`,
  );
}
