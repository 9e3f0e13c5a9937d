import { Latencies } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';

/** Makes one call after the other, for `--warmup` and then for `--seconds`. */
export async function repeat(
  { options }: Run,
  call: () => Promise<unknown>,
  latencies = new Latencies(),
): Promise<Latencies> {
  for (const end = performance.now() + 1000 * options.warmup; performance.now() < end;) await call();
  const end = performance.now() + 1000 * options.seconds;
  do latencies.add(await msOf(call));
  while (performance.now() < end);
  return latencies;
}

/** Reads items to their end, or `most` of them. */
export async function countOf(items: AsyncGenerator<unknown, void>, most = Infinity): Promise<number> {
  let count = 0;
  while (count < most && (await items.next()).done !== true) count++;
  await items.return();
  return count;
}
