import type { BehindKey } from './BehindKey';

/**
 * Decides which key gets the next free slot. Keys take turns, with one event each. A failing key first
 * pauses. Retries then get at most half of the slots, since each may hang until its time limit.
 */
export class ReadyKeys {
  private readonly ready: BehindKey[] = [];
  /** The ready keys that have had no turn since the main reader has brought them, in the same order. */
  private readonly newKeys: BehindKey[] = [];
  private readonly paused = new Map<BehindKey, ReturnType<typeof setTimeout>>();
  /** The failing keys whose pauses are over. */
  private readonly due = new Set<BehindKey>();
  /** The failing keys that are ready, or have a slot. */
  private readonly retrying = new Set<BehindKey>();

  constructor(
    private readonly slots: number,
    /** Called when a pause is over. */
    private readonly onDue: () => void,
  ) {}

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

  /** Returns a key that has used its slot only to read its events. It keeps its turn. */
  putBack(key: BehindKey): void {
    this.ready.unshift(key);
  }

  take(): BehindKey | undefined {
    const key = this.ready.shift();
    if (key === this.newKeys[0]) this.newKeys.shift();
    return key;
  }

  /** Call it when a key's turn is over, before the key is added or paused again. */
  endTurn(key: BehindKey): void {
    if (this.retrying.delete(key)) this.admitRetry();
  }

  pause(key: BehindKey, ms: number): void {
    this.paused.set(
      key,
      setTimeout(() => this.endPause(key), ms),
    );
  }

  /** Ends a key's pause, if it has one. */
  endPause(key: BehindKey): void {
    clearTimeout(this.paused.get(key));
    if (!this.paused.delete(key)) return;
    this.retry(key);
    this.onDue();
  }

  /** Adds a failing key without a pause. */
  retry(key: BehindKey): void {
    this.due.add(key);
    this.admitRetry();
  }

  /** Makes a key ready whose failing event was skipped, so that it waits for no other key's retry. */
  cancelRetry(key: BehindKey): void {
    clearTimeout(this.paused.get(key));
    if (this.paused.delete(key) || this.due.delete(key)) this.add(key);
  }

  close(): void {
    for (const timer of this.paused.values()) clearTimeout(timer);
  }

  private admitRetry(): void {
    const [key] = this.due;
    if (key === undefined || this.retrying.size >= this.slots / 2) return;
    this.due.delete(key);
    this.retrying.add(key);
    this.ready.push(key);
  }
}
