import type { Cancel } from '../waits';

/** Gets the monotonic time at which a write was called. It runs in that call's asynchronous context. */
type Listener = (key: string, calledAt: number) => void;

/** Reports a client's writes of some keys. A write costs next to nothing while nobody listens. */
export class OwnWrites {
  private readonly listeners = new Map<string, Set<Listener>>();

  listen(key: string, listener: Listener): Cancel {
    const all = this.listeners.get(key) ?? new Set();
    this.listeners.set(key, all.add(listener));
    return () => {
      if (all.delete(listener) && all.size === 0) this.listeners.delete(key);
    };
  }

  /** @param calledAt when the call began, if not just now */
  report(key: string, calledAt?: number): void {
    if (this.listeners.size > 0)
      this.listeners.get(key)?.forEach((each) => each(key, calledAt ?? performance.now()));
  }
}
