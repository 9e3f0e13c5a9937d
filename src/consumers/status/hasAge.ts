import { CLOCK_APART_MS } from '../../limits/trims';

/**
 * Whether a log is at least this old, by this node's clock. A date far in the future counts as old enough.
 * A leader with a wrong clock could otherwise hide a stuck consumer for years.
 */
export function hasAge({ createdAt }: { readonly createdAt: number }, ms: number): boolean {
  if (ms === 0) return true;
  const ageMs = Date.now() - createdAt;
  return ageMs >= ms || ageMs < -CLOCK_APART_MS;
}
