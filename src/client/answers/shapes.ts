/**
 * Checks that parsed JSON has a type. The client has no dependency, so it cannot use the schemas of a node.
 */

/**
 * Whether a value is a T. Unknown fields are allowed, because later releases add some.
 *
 * For earlier releases: a program's mock of `fetch` may leave out the fields that the program does not read.
 * So fields may be missing, unless `isStrict`.
 */
export type Shape<T> = (value: unknown, isStrict: boolean) => value is T;

export const text = (value: unknown): value is string => typeof value === 'string';
export const number = (value: unknown): value is number => typeof value === 'number';
export const whole = (value: unknown): value is number => Number.isSafeInteger(value);
export const flag = (value: unknown): value is boolean => typeof value === 'boolean';

/** The shape of a union of string literals. Any string passes, because later releases may add members. */
export function word<T extends string>(): Shape<T> {
  return (value): value is T => text(value);
}

export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value, isStrict): value is T | undefined => value === undefined || shape(value, isStrict);
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return (value, isStrict): value is T | null => value === null || shape(value, isStrict);
}

export function either<One, Other>(one: Shape<One>, other: Shape<Other>): Shape<One | Other> {
  return (value, isStrict): value is One | Other => one(value, isStrict) || other(value, isStrict);
}

export function listOf<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value, isStrict): value is T[] =>
    Array.isArray(value) && value.every((each) => shape(each, isStrict));
}

/** A shape for each field of a type. The compiler reports a field that has none. */
export type FieldShapes<T> = { readonly [Name in keyof Required<T>]: Shape<T[Name]> };

/** @param needed the fields that even a program's mock of `fetch` must have */
export function objectOf<T>(fields: FieldShapes<T>, needed: readonly (keyof T)[] = []): Shape<T> {
  const checks = Object.entries<Shape<unknown>>(fields).map(([name, shape]) => ({
    name,
    shape,
    isNeeded: needed.includes(name as keyof T),
  }));
  return (value, isStrict): value is T => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
    for (const { name, shape, isNeeded } of checks) {
      const field = (value as Record<string, unknown>)[name];
      if ((field !== undefined || isNeeded || isStrict) && !shape(field, isStrict)) return false;
    }
    return true;
  };
}
