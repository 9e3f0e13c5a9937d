import type { BehindKey } from './BehindKey';

/** Decides which key gets the next free slot. Keys take turns, with one event each. */
export class ReadyKeys {
  private readonly ready: BehindKey[] = [];
  /** The ready keys that have had no turn since the main reader has brought them, in the same order. */
  private readonly newKeys: BehindKey[] = [];

  /** The number of keys that wait for nothing but a slot. */
  get size(): number {
    return this.ready.length;
  }

  get newCount(): number {
    return this.newKeys.length;
  }

  addNew(key: BehindKey): void {
    this.newKeys.push(key);
    this.add(key);
  }

  add(key: BehindKey): void {
    this.ready.push(key);
  }

  /** Returns a key that keeps its turn, such as one that has used its slot only to read its events. */
  putBack(key: BehindKey): void {
    this.ready.unshift(key);
  }

  take(): BehindKey | undefined {
    const key = this.ready.shift();
    if (key === this.newKeys[0]) this.newKeys.shift();
    return key;
  }
}
