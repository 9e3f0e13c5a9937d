import BTree from 'sorted-btree';

/** When the pair of a put expires. */
export interface Timer {
  /** The pair's key: see `keyTextOf`. */
  readonly keyText: string;
  readonly logNumber: number;
  readonly dueAt: number;
}

/** At most one timer for each key, in the order in which they are due. */
export class Timers {
  private readonly byKeyText = new Map<string, Timer>();
  private readonly sorted = new BTree<Timer, undefined>(
    [],
    (a, b) => a.dueAt - b.dueAt || a.logNumber - b.logNumber,
  );

  get isEmpty(): boolean {
    return this.byKeyText.size === 0;
  }

  /** The first timer, if it is due at this time. */
  dueBy(time: number): Timer | undefined {
    const first = this.sorted.minKey();
    return first !== undefined && first.dueAt <= time ? first : undefined;
  }

  set(timer: Timer): void {
    this.delete(timer.keyText);
    this.byKeyText.set(timer.keyText, timer);
    this.sorted.set(timer, undefined);
  }

  delete(keyText: string): void {
    const timer = this.byKeyText.get(keyText);
    if (timer === undefined) return;
    this.byKeyText.delete(keyText);
    this.sorted.delete(timer);
  }
}
