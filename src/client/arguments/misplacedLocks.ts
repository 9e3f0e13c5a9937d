/** Finds a lock among options. A write that ignored it would be stored after its loss. */

/** The `release` of each lock. No field of a program's own has one, and a copy of the lock keeps it. */
const releases = new WeakSet<object>();

/** Call it for each lock that a caller gets. */
export function markLock(release: object): void {
  releases.add(release);
}

/** Whether this field is a lock or a list with one first, or shows that the options themselves are a lock. */
export function showsLock(name: string, value: unknown): boolean {
  const object: unknown = Array.isArray(value) ? value[0] : value;
  if (typeof object === 'function') return releases.has(object);
  if (typeof object !== 'object' || object === null) return false;
  // This runs no getter of the program.
  const release: unknown = Object.getOwnPropertyDescriptor(object, 'release')?.value;
  // With this name, the lock may be of another copy of the package.
  return typeof release === 'function' && (name === 'holding' || releases.has(release));
}
