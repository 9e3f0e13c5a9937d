import type { AsyncLocalStorage } from 'node:async_hooks';
import type { OwnWrites } from '../calls/OwnWrites';
import { runtime } from '../transports/Transport';
import { NOTHING, together } from '../waits';

/**
 * After this many conflicts in a row with writes that a client began during a transaction's function, the
 * client finds out whether the function itself makes them. One such conflict is often chance.
 */
export const CLIENT_OWN_CONFLICTS = 2;

const ADVICE = 'pass tx on, and write through it';

let hasWarned = false;

/** All attempts share one storage, because each that is on costs time. `tracedCount` is their number. */
let shared: AsyncLocalStorage<NestedWrites> | undefined;
let tracedCount = 0;

/**
 * Finds out whether a transaction's function causes its own conflicts, because it writes through the client
 * and not through `tx`. Such a write is stored again at each attempt. It is not refused, since a program may
 * nest calls on purpose. A transaction gets this object at its first conflict.
 *
 * Only AsyncLocalStorage can tell the function's writes from those of other tasks, and it slows down each
 * promise of the process. So it is on for a single attempt, after CLIENT_OWN_CONFLICTS.
 */
export class NestedWrites {
  /** The keys that the last attempt has read. */
  private watchedKeys: readonly string[] = [];
  /** The watched key that this client has written last. */
  private key = '';
  /** The conflicts in a row after this client had begun to write a watched key while the function ran. */
  private ownConflicts = 0;
  /** Whether the function makes those writes; null while that is not known. */
  private isNested: boolean | null = null;
  /** The source of the writes of watched keys during the last attempt. It is `unknown` without a trace. */
  private writer: 'nobody' | 'unknown' | 'function' | 'another task' = 'nobody';
  /** Call it once, when the function has ended, or is given up. */
  endWatch = NOTHING;

  constructor(private readonly writes: OwnWrites) {}

  /** Calls the transaction's function, and watches the client's writes until {@link endWatch}. */
  watch(call: () => void): void {
    const begunAt = performance.now();
    const storage =
      this.isNested === null && this.ownConflicts >= CLIENT_OWN_CONFLICTS ? sharedStorage() : null;
    this.writer = 'nobody';
    const written = (key: string, calledAt: number): void => {
      if (calledAt < begunAt || this.writer === 'function' || this.isNested !== null) return;
      this.key = key;
      this.writer = storage === null ? 'unknown' : storage.getStore() === this ? 'function' : 'another task';
    };
    const cancel = together(...this.watchedKeys.map((key) => this.writes.listen(key, written)));
    this.endWatch = () => {
      cancel();
      if (storage !== null && --tracedCount === 0) turnOff(storage);
    };
    if (storage === null) call();
    else {
      tracedCount++;
      storage.run(this, call);
    }
  }

  /** An attempt that has read these keys had a conflict. */
  conflicted(readKeys: readonly string[]): void {
    const { writer, key } = this;
    this.watchedKeys = readKeys;
    this.ownConflicts = writer === 'nobody' ? 0 : this.ownConflicts + 1;
    if (writer === 'another task') this.isNested = false;
    if (writer !== 'function') return;
    this.isNested = true;
    if (!hasWarned)
      console.warn(
        `mokka-cluster: the function of a transaction reads ${JSON.stringify(key)}, and writes that key through the client. So it runs again and again, and that write is stored each time: ${ADVICE}.`,
      );
    hasWarned = true;
  }

  /** The message for a transaction that ends for this cause; null if its function is not suspected. */
  explain(cause: string): string | null {
    if (!(this.isNested ?? this.ownConflicts > 0)) return null;
    const key = JSON.stringify(this.key);
    const writes =
      this.isNested === true
        ? `the function writes ${key} through the client, and`
        : `if the function writes ${key} through the client,`;
    return `${writes} such writes may have been stored at each attempt: ${ADVICE}; ${cause}; no write of tx was stored`;
  }
}

/** Returns null in a browser, and where a runtime has only a stub that throws. */
function sharedStorage(): AsyncLocalStorage<NestedWrites> | null {
  try {
    const hooks = runtime().getBuiltinModule?.('node:async_hooks') as
      typeof import('node:async_hooks') | undefined;
    return hooks === undefined ? null : (shared ??= new hooks.AsyncLocalStorage());
  } catch {
    return null;
  }
}

function turnOff(storage: AsyncLocalStorage<NestedWrites>): void {
  try {
    storage.disable();
  } catch {
    // workerd throws here. A storage that stays on changes no result.
  }
}
