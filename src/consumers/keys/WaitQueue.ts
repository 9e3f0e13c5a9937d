import BTree from 'sorted-btree';
import type { Wait } from '../backlog/BehindKey';

/** Waits in the order of their ends. No method takes longer for having half a million. */
export class WaitQueue {
  /** The number of waits that were ever added. Only this class sets it. */
  turns = 0;
  /** The waits of earlier rounds have been ended. */
  private round = 0;
  private readonly waits = new BTree<Wait, undefined>(
    [],
    (a, b) => a.round - b.round || a.dueAt - b.dueAt || a.turn - b.turn,
  );

  get size(): number {
    return this.waits.size;
  }

  /** When the first wait ends; Infinity if there is none. */
  get dueAt(): number {
    const first = this.waits.minKey();
    if (first === undefined) return Infinity;
    return first.round < this.round ? 0 : first.dueAt;
  }

  /** The first wait, or the first after a place. */
  after(place?: Pick<Wait, 'round' | 'dueAt' | 'turn'>): Wait | undefined {
    return this.waits.nextHigherKey(place as Wait | undefined);
  }

  add(wait: Wait): void {
    wait.isQueued = true;
    wait.round = this.round;
    wait.turn = ++this.turns;
    this.waits.set(wait, undefined);
  }

  /** Returns whether it was there. */
  delete(wait: Wait | undefined): boolean {
    if (wait?.isQueued !== true || !this.waits.delete(wait)) return false;
    wait.isQueued = false;
    if (wait.round < this.round) wait.dueAt = 0;
    return true;
  }

  shift(): Wait | undefined {
    const first = this.waits.minKey();
    this.delete(first);
    return first;
  }

  endAll(): void {
    this.round++;
  }
}
