import BTree from 'sorted-btree';

/** When the pair of a put expires. */
export interface Timer {
  /** See `nameOf`. */
  readonly name: string;
  readonly logNumber: number;
  readonly dueAt: number;
}

/** At most one timer for each key, in the order in which they are due. */
export class Timers {
  private readonly byName = new Map<string, Timer>();
  private readonly sorted = new BTree<Timer, undefined>(
    [],
    (a, b) => a.dueAt - b.dueAt || a.logNumber - b.logNumber,
  );

  get isEmpty(): boolean {
    return this.byName.size === 0;
  }

  /** The first timer, if it is due at this time. */
  dueBy(time: number): Timer | undefined {
    const first = this.sorted.minKey();
    return first !== undefined && first.dueAt <= time ? first : undefined;
  }

  set(timer: Timer): void {
    this.delete(timer.name);
    this.byName.set(timer.name, timer);
    this.sorted.set(timer, undefined);
  }

  delete(name: string): void {
    const timer = this.byName.get(name);
    if (timer === undefined) return;
    this.byName.delete(name);
    this.sorted.delete(timer);
  }
}
