import { withLength } from '../../collections/withLength';

/** When the pair of a put expires. */
export interface Timer {
  /** The pair's slot in the `PairIndex`. */
  readonly slot: number;
  readonly logNumber: number;
  readonly dueAt: number;
}

/** The array elements that one {@link Timer} takes. */
const TIMER_LENGTH = 3;

/**
 * At most one timer for each slot, in the order in which they are due. This is a binary heap in arrays of
 * numbers. A million timers as objects would take several times the memory, and leave garbage at each put.
 */
export class Timers {
  /** The timers at the positions 1 to `count`. The parent of a position is half of it. */
  private heap: Float64Array = new Float64Array(0);
  /** The position of each slot's timer; 0 if it has none. */
  private positions: Float64Array = new Float64Array(0);
  private count = 0;

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** The first timer, if it is due at this time. */
  dueBy(time: number): Timer | undefined {
    const first = this.isEmpty ? undefined : this.at(1);
    return first !== undefined && first.dueAt <= time ? first : undefined;
  }

  set(timer: Timer): void {
    const position = this.positionOf(timer.slot) || ++this.count;
    this.heap = withLength(this.heap, TIMER_LENGTH * (position + 1));
    this.positions = withLength(this.positions, timer.slot + 1);
    this.sift(timer, position);
  }

  delete(slot: number): void {
    const position = this.positionOf(slot);
    if (position === 0) return;
    this.positions[slot] = 0;
    const last = this.at(this.count--);
    if (last.slot !== slot) this.sift(last, position);
  }

  /** Moves a free position up or down until a timer fits there, and writes the timer. */
  private sift(timer: Timer, free: number): void {
    for (; free > 1 && isBefore(timer, this.at(free >> 1)); free >>= 1) this.write(free, this.at(free >> 1));
    for (let child = 2 * free; child <= this.count; free = child, child *= 2) {
      if (child < this.count && isBefore(this.at(child + 1), this.at(child))) child++;
      if (isBefore(timer, this.at(child))) break;
      this.write(free, this.at(child));
    }
    this.write(free, timer);
  }

  private positionOf(slot: number): number {
    return this.positions[slot] ?? 0;
  }

  private at(position: number): Timer {
    const { heap } = this;
    const at = TIMER_LENGTH * position;
    return { slot: heap[at] ?? 0, logNumber: heap[at + 1] ?? 0, dueAt: heap[at + 2] ?? 0 };
  }

  private write(position: number, { slot, logNumber, dueAt }: Timer): void {
    const at = TIMER_LENGTH * position;
    this.heap[at] = slot;
    this.heap[at + 1] = logNumber;
    this.heap[at + 2] = dueAt;
    this.positions[slot] = position;
  }
}

function isBefore(a: Timer, b: Timer): boolean {
  return (a.dueAt - b.dueAt || a.logNumber - b.logNumber) < 0;
}
