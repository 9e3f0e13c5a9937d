import { rounded } from './percentiles';

/** How many ms some work takes. */
export async function msOf(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await work();
  return performance.now() - start;
}

/** The columns `seconds` and `rate`, from a count of logs or rows and their time in ms. */
export function rateOf(count: number, ms: number): { readonly seconds: number; readonly rate: number } {
  return { seconds: rounded(ms / 1000), rate: Math.round((1000 * count) / ms) };
}
