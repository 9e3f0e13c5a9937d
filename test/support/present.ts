/** Returns a value that a test relies on, and fails if it is missing. */
export function present<Value>(value: Value | null | undefined | void): Value {
  if (value === null || value === undefined) throw new Error('a value is missing');
  return value;
}
