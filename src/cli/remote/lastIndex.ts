import { TrimmedError, type LogClient } from '../../client';

/**
 * The index of a committed log, or 0. No later log was committed before the call.
 *
 * The `committedIndex` of a node may be stale, but a quorum confirms each missing log. So this searches on from a known log
 * until the next one is missing. That takes one step if the node is up to date and nobody adds. The steps double and then halve,
 * so that the search ends while logs are being added.
 *
 * @param known the index of a committed log, or 0
 */
export async function lastIndex(
  known: number,
  get: (index: number) => ReturnType<LogClient['get']>,
): Promise<number> {
  const isCommitted = async (index: number): Promise<boolean> => {
    try {
      return (await get(index)) !== null;
    } catch (thrown) {
      if (thrown instanceof TrimmedError) return true;
      throw thrown;
    }
  };
  let [present, missing] = [known, Infinity];
  for (let step = 1; present + 1 < missing; step *= 2) {
    const index = Math.min(present + step, Math.floor((present + missing) / 2));
    if (await isCommitted(index)) present = index;
    else missing = index;
  }
  return present;
}
