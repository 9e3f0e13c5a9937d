/**
 * Parses a whole number from 1 to 2^53 - 1. Spaces around it are ignored. Returns null for other notations,
 * such as signs, leading zeros and exponents.
 */
export function wholeNumber(text: string): number | null {
  const number = /^ *[1-9][0-9]{0,15} *$/.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(number) ? number : null;
}
