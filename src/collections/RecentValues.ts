import { Deque } from './Deque';

/**
 * The few values that were added last, by their keys: as many as fit, but at least one. It is no Map and no WeakMap, because
 * those keep dropped values alive until a full collection: see {@link Deque}.
 */
export class RecentValues<Key, Value> {
  private readonly kept = new Deque<{ readonly key: Key; readonly value: Value; readonly bytes: number }>();
  private bytes = 0;

  /** @param countMax a search compares each key */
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
