/**
 * Parses a whole number from `min` to 2^53 - 1. Spaces around it are ignored. Returns null for other
 * notations, such as signs, leading zeros and exponents.
 */
export function wholeNumber(text: string, min = 1): number | null {
  const number = /^ *(?:0|[1-9]\d{0,15}) *$/.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(number) && number >= min ? number : null;
}
