/** Finds a lock among options. A write that ignored the lock would be stored even after the lock is lost. */

/**
 * The `release` functions of all locks. They identify a lock: a program's other objects have none of them,
 * and a copy of a lock keeps its function.
 */
const releases = new WeakSet<object>();

/** Registers a lock's `release` for {@link showsLock}. Call it for each lock that a caller gets. */
export function markLock(release: object): void {
  releases.add(release);
}

/**
 * Whether a field of the options is a lock, or an array that begins with a lock. Also true for a lock's
 * `release`: then the options themselves are a lock.
 */
export function showsLock(name: string, value: unknown): boolean {
  const object: unknown = Array.isArray(value) ? value[0] : value;
  if (typeof object === 'function') return releases.has(object);
  if (typeof object !== 'object' || object === null) return false;
  // This runs no getter of the program.
  const release: unknown = Object.getOwnPropertyDescriptor(object, 'release')?.value;
  // A lock in `holding` may come from another copy of the package, and so be missing in `releases`.
  return typeof release === 'function' && (name === 'holding' || releases.has(release));
}
