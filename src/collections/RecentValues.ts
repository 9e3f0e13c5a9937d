import { Deque } from './Deque';

/**
 * A small cache of the values that were added last. It keeps as many as its limits allow, but at least one.
 * It uses no Map or WeakMap, because those keep dropped values alive until a full garbage collection: see
 * {@link Deque}.
 */
export class RecentValues<Key, Value> {
  private readonly kept = new Deque<{ readonly key: Key; readonly value: Value; readonly bytes: number }>();
  private bytes = 0;

  /** @param countMax the most values in the cache. Keep it small, because `get` compares each key. */
  constructor(
    private readonly countMax: number,
    private readonly bytesMax: number,
  ) {}

  get(key: Key): Value | undefined {
    for (let index = this.kept.length - 1; index >= 0; index--) {
      const each = this.kept.at(index);
      if (each?.key === key) return each.value;
    }
    return undefined;
  }

  add(key: Key, value: Value, bytes: number): void {
    const { kept } = this;
    kept.push({ key, value, bytes });
    this.bytes += bytes;
    while (kept.length > this.countMax || (kept.length > 1 && this.bytes > this.bytesMax))
      this.bytes -= kept.shift()?.bytes ?? 0;
  }
}
