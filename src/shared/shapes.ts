/**
 * Checks that parsed JSON has a type. The client has no dependency, so it cannot use the schemas of a node.
 */

/** Whether a value is a T. Unknown fields are allowed, because later releases add some. */
export type Shape<T> = (value: unknown) => value is T;

export const text = (value: unknown): value is string => typeof value === 'string';
export const number = (value: unknown): value is number => typeof value === 'number';
export const whole = (value: unknown): value is number => Number.isSafeInteger(value);
export const flag = (value: unknown): value is boolean => typeof value === 'boolean';

/** The shape of a union of string literals. Any string passes, because later releases may add members. */
export function word<T extends string>(): Shape<T> {
  return (value): value is T => text(value);
}

export function optional<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value): value is T | undefined => value === undefined || shape(value);
}

export function nullable<T>(shape: Shape<T>): Shape<T | null> {
  return (value): value is T | null => value === null || shape(value);
}

export function either<One, Other>(one: Shape<One>, other: Shape<Other>): Shape<One | Other> {
  return (value): value is One | Other => one(value) || other(value);
}

export function listOf<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every((each) => shape(each));
}

/** An object with any names. */
export function recordOf<T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> {
  return (value): value is Record<string, T> =>
    typeof value === 'object' && value !== null && Object.values(value).every((each) => shape(each));
}

/** A shape for each field of a type. The compiler reports a field that has none. */
export type FieldShapes<T> = { readonly [Name in keyof Required<T>]: Shape<T[Name]> };

export function objectOf<T>(fields: FieldShapes<T>): Shape<T> {
  const checks = Object.entries<Shape<unknown>>(fields).map(([name, shape]) => ({ name, shape }));
  return (value): value is T => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
    for (const { name, shape } of checks) if (!shape((value as Record<string, unknown>)[name])) return false;
    return true;
  };
}

/** A JSON object, null for anything else. */
export function parse(text: string): object | null {
  try {
    const content: unknown = JSON.parse(text);
    return typeof content === 'object' ? content : null;
  } catch {
    return null;
  }
}
