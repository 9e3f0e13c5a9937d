/** Finds instances that wait for another one of their own process, as after a hot reload. */
import { inBackground, NOTHING, onAbort, type Cancel } from '../waits';
import { theConsumer } from '../../shared/consumers/consumerWords';
import { OWN_PROCESS_CHECK_MS } from './consumerLimits';

/** A reload may load this package anew, so all its copies share the list. Keep the fields of its items. */
const WORKING = Symbol.for('mokka-cluster:working consumers');

interface LocalInstance {
  readonly name: string;
  /** The identity of its cluster. */
  readonly identity: string;
  readonly stopping: AbortSignal;
}

/** The instances of this process that have their consumer's lock. */
export function working(): Set<LocalInstance> {
  return ((globalThis as { [WORKING]?: Set<LocalInstance> })[WORKING] ??= new Set());
}

/** Lists an instance as the one that has its consumer's lock, until the result is called. */
export function listAsWorking(instance: LocalInstance): Cancel {
  working().add(instance);
  return () => void working().delete(instance);
}

/** Prints one warning if another instance of this process has the lock, and is not about to release it. */
export function warnWhileWaiting({ name, identity, stopping }: LocalInstance): void {
  let cancelTimer = NOTHING;
  const holdsLock = (other: LocalInstance): boolean =>
    other.name === name &&
    other.identity === identity &&
    other.stopping !== stopping &&
    !other.stopping.aborted;
  const check = (): void => {
    if (![...working()].some(holdsLock)) cancelTimer = inBackground(OWN_PROCESS_CHECK_MS, check);
    else
      console.warn(
        `mokka-cluster: an instance of ${theConsumer({ name })} waits for another one in the same process, whose handler gets every event. After a hot reload, stop the old one first: await globalThis.consumer?.stop(); globalThis.consumer = consume(…)`,
      );
  };
  if (!stopping.aborted) cancelTimer = inBackground(OWN_PROCESS_CHECK_MS, check);
  onAbort(stopping, () => cancelTimer());
}
