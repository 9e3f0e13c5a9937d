import { UnfitPlantError } from '../simulator/Plant';

export type Undo = () => void;

type Method = (...parameters: never[]) => unknown;

/** Replaces a method for all objects of a class. `around` gets the bound method, the object, and the arguments. */
export function wrap<Name extends string, Owner extends Record<Name, Method>>(
  prototype: Owner,
  name: Name,
  around: (
    method: Owner[Name],
    self: Owner,
    ...parameters: Parameters<Owner[Name]>
  ) => ReturnType<Owner[Name]>,
): Undo {
  if (!Object.hasOwn(prototype, name)) throw new UnfitPlantError(`no method ${name}`);
  const method = prototype[name];
  Reflect.set(prototype, name, function (this: Owner, ...parameters: Parameters<Owner[Name]>) {
    return around(method.bind(this) as Owner[Name], this, ...parameters);
  });
  return () => void Reflect.set(prototype, name, method);
}

/** Gives a field or a getter a fixed value. */
export function redefine<Owner, Name extends keyof Owner & string>(
  owner: Owner,
  name: Name,
  value: Owner[Name],
): Undo {
  const before = Object.getOwnPropertyDescriptor(owner, name);
  if (before === undefined) throw new UnfitPlantError(`no property ${name}`);
  Object.defineProperty(owner, name, { value });
  return () => void Object.defineProperty(owner, name, before);
}

/** Replaces a getter for all objects of a class. `around` gets its true value, and the object. */
export function wrapGetter<Owner, Name extends keyof Owner & string>(
  prototype: Owner,
  name: Name,
  around: (value: Owner[Name], self: Owner) => Owner[Name],
): Undo {
  const before = Object.getOwnPropertyDescriptor(prototype, name);
  if (before?.get === undefined) throw new UnfitPlantError(`no getter ${name}`);
  Object.defineProperty(prototype, name, {
    get(this: Owner) {
      return around(before.get?.call(this) as Owner[Name], this);
    },
  });
  return () => void Object.defineProperty(prototype, name, before);
}

export function undoAll(steps: readonly Undo[]): Undo {
  return () => steps.forEach((step) => step());
}

/** A known mistake, put into the client, the routes or their reads from outside. */
export interface ClientPlant {
  readonly name: string;
  readonly story: string;
  /** The rule that must catch it, as a failure names it. */
  readonly rule: string;
  plant(): Undo;
}
