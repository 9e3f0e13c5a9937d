/** Returns the array if it has at least this length, and else a copy that is at least twice as long. */
export function withLength(numbers: Float64Array, length: number): Float64Array {
  if (length <= numbers.length) return numbers;
  const longer = new Float64Array(Math.max(length, 2 * numbers.length));
  longer.set(numbers);
  return longer;
}
