import type { LogClient } from '../../client';

/**
 * Yields each index to which an export must go on after its `end`, because an erasure has overtaken it. That
 * may have taken the put of a pair, and the write that replaced it comes before the erasure. The caller reads
 * up to each index before it asks for the next one.
 */
export async function* laterEnds(
  client: Pick<LogClient, 'info'>,
  end: number,
  max = Infinity,
): AsyncGenerator<number> {
  for (let last = end; last < max; yield last) {
    const { erasedTo = 0 } = await client.info();
    if (erasedTo <= last) return;
    last = Math.min(erasedTo, max);
  }
}
