/** The types and comparisons that all checks of the application use. */

/** For each check, by its name, the things that fail it. */
export type Offenders = Record<string, readonly string[]>;

/** The state of one member at one log. */
export interface MemberState {
  readonly lastHash: string;
  readonly pairs: ReadonlyMap<string, string>;
}

export function without(ids: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  return ids.filter((id) => !known.has(id));
}

export function repeated(ids: readonly string[]): string[] {
  return ids.toSorted().filter((id, at, sorted) => id === sorted[at - 1]);
}

export function differences(one: MemberState, other: MemberState): string[] {
  if (one.lastHash !== other.lastHash) return ['the last hash'];
  const keys = new Set([...one.pairs.keys(), ...other.pairs.keys()]);
  return [...keys].filter((key) => one.pairs.get(key) !== other.pairs.get(key));
}
