/** On macOS at most 128 connections wait for a server to accept them, and more are reset. */
const BATCH = 100;

/** Opens many connections, in batches. `accepted` resolves when the server has accepted the given total. */
export async function inBatches<T>(
  count: number,
  open: () => T,
  accepted: (count: number) => Promise<unknown>,
): Promise<T[]> {
  const all: T[] = [];
  while (all.length < count) {
    all.push(...Array.from({ length: Math.min(BATCH, count - all.length) }, open));
    await accepted(all.length);
  }
  return all;
}
