/**
 * A map that evicts its oldest values. It keeps at least the newest values whose weights add up to
 * `weightMax`, and at most about twice that weight.
 */
export class RecentMap<Key, Value> {
  private newer = new Map<Key, Value>();
  private older = new Map<Key, Value>();
  private weight = 0;

  constructor(private readonly weightMax: number) {}

  get(key: Key): Value | undefined {
    return this.newer.get(key) ?? this.older.get(key);
  }

  /** @param weight counts towards `weightMax`. It must be the same each time that a key is set. */
  set(key: Key, value: Value, weight = 1): void {
    if (this.weight >= this.weightMax) {
      this.older = this.newer;
      this.newer = new Map();
      this.weight = 0;
    }
    const { size } = this.newer;
    if (this.newer.set(key, value).size > size) this.weight += weight;
  }

  clear(): void {
    this.newer.clear();
    this.older.clear();
    this.weight = 0;
  }
}
