/** A program may have two copies of this package, so `instanceof` would not do. Keep this key's value. */
const GIVES_UP = Symbol.for('mokka-cluster:give up');

/**
 * Throw it in a consumer's handler, for an event that no retry can help. The event is dead, and its key goes
 * on. The writes through `tx` are dropped.
 */
export class GiveUp extends Error {
  override readonly name: string = 'GiveUp';

  constructor(message?: string, options?: ErrorOptions) {
    super(message, options);
    Object.defineProperty(this, GIVES_UP, { value: true });
  }
}

export function isGiveUp(thrown: unknown): boolean {
  try {
    return GIVES_UP in (thrown as object);
  } catch {
    // A handler may throw anything, such as null or a revoked proxy.
    return false;
  }
}
