/** Lengths of time as people write them: a whole number with a unit. */

/** The units of a duration with their ms, the longest first. */
const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
  ['ms', 1],
] as const;

/** Examples of valid durations, for help and errors. */
export const DURATION_FORMS = '1500ms, 30s, 5m, 2h or 7d';

/** The ms of a text such as `30s`; NaN for any other text. */
export function durationMs(text: string): number {
  const [, digits, unit] = /^(\d+)([a-z]+)$/.exec(text) ?? [];
  return Number(digits) * (UNITS.find(([name]) => name === unit)?.[1] ?? NaN);
}

/** Formats ms exactly, with the longest unit that allows it. */
export function durationText(ms: number): string {
  const [unit, length] = UNITS.find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${ms / length}${unit}`;
}
