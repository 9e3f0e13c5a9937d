/** Finds instances that run beside an earlier one of their own process, as after a hot reload. */
import { theConsumer } from '../../shared/consumers/consumerWords';
import { inBackground, onAbort } from '../waits';
import { OWN_PROCESS_CHECK_MS } from './consumerLimits';

/** A reload may load this package anew, so all its copies share the list. Keep the fields of its items. */
const WORKING = Symbol.for('mokka-cluster:working consumers');

interface LocalInstance {
  readonly name: string;
  /** The identity of its cluster. */
  readonly identity: string;
  readonly stopping: AbortSignal;
}

/** The instances of this process that are not stopped. */
export function working(): Set<LocalInstance> {
  return ((globalThis as { [WORKING]?: Set<LocalInstance> })[WORKING] ??= new Set());
}

/** Lists an instance until its stop. Prints one warning if an earlier one of its consumer keeps running. */
export function warnOfEarlier(instance: LocalInstance): void {
  const { name, identity, stopping } = instance;
  if (stopping.aborted) return;
  const earlier = [...working()].filter((other) => other.name === name && other.identity === identity);
  const cancel = inBackground(OWN_PROCESS_CHECK_MS, () => {
    if (earlier.some((other) => !other.stopping.aborted))
      console.warn(
        `mokka-cluster: an earlier instance of ${theConsumer({ name })} still runs in the same process, so its handler gets events. After a hot reload, stop the old one first: await globalThis.consumer?.stop(); globalThis.consumer = consume(…)`,
      );
  });
  working().add(instance);
  onAbort(stopping, () => {
    cancel();
    working().delete(instance);
  });
}
