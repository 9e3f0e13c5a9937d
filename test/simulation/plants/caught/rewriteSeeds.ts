import { toError } from '../../../../src/shared/errors';
import { FIRST_SEEDS_FILE, firstSeedOf, saveFirstSeed } from './savedSeeds';
import { checkWithoutBug, findSeed, type PlantSearch } from './PlantSearch';

interface RewriteOptions {
  /** Where each search begins; null: at its saved seed. */
  readonly from: number | null;
  readonly print: (line: string) => void;
  readonly file?: string;
}

/**
 * Saves a seed that catches each bug. Each is saved at once, so an interrupted run loses nothing.
 *
 * @returns whether all bugs were caught.
 */
export async function rewriteSeeds(
  searches: readonly PlantSearch[],
  { from, print, file = FIRST_SEEDS_FILE }: RewriteOptions,
): Promise<boolean> {
  let changed = 0;
  let failed = 0;
  for (const search of searches) {
    const saved = firstSeedOf(search, file);
    try {
      const seed = await findSeed(search, from ?? saved);
      await checkWithoutBug(search, seed);
      saveFirstSeed(search, seed, file);
      if (seed !== saved) changed++;
      print(`${search.name}: seed ${seed}${seed === saved ? '' : ` replaces ${saved}`}`);
    } catch (thrown) {
      failed++;
      print(`${search.name}: FAILED: ${toError(thrown).message}`);
    }
  }
  print(`${searches.length - changed - failed} kept, ${changed} changed, ${failed} failed`);
  return failed === 0;
}
