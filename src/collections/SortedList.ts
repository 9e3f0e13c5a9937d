import { Deque } from './Deque';

/**
 * The maximum number of values in one of the pieces into which the list is split. To insert or remove a
 * value, other values of its piece are moved.
 */
const PIECE_MAX = 512;

/**
 * Values sorted by a number that each of them has. Most are added at the end and removed at the start. The
 * values are kept in short pieces, so an insert or removal elsewhere also takes only a µs or two, however
 * many values there are.
 *
 * It is not a Map, for the reason that {@link Deque} gives.
 */
export class SortedList<Value> {
  /**
   * The values, split into consecutive pieces. There is at least one piece. A piece may be empty only if it
   * is the only one.
   */
  private readonly pieces: Deque<Value>[] = [new Deque()];
  /** Only this class sets it. */
  length = 0;
  /** An upper bound of the numbers of all values. */
  private highest = -Infinity;

  /**
   * @param numberOf returns a value's sort key, which must not change while the value is in the list. Values
   * may have the same number.
   */
  constructor(private readonly numberOf: (value: Value) => number) {}

  get first(): Value | undefined {
    return this.pieces[0]?.at(0);
  }

  /** The first value with this number. */
  find(number: number): Value | undefined {
    if (number > this.highest) return undefined;
    const { first } = this;
    if (first === undefined || this.numberOf(first) === number) return first;
    const piece = this.pieces[this.pieceOf(number)];
    if (piece === undefined) return undefined;
    const value = piece.at(this.indexIn(piece, number));
    return value !== undefined && this.numberOf(value) === number ? value : undefined;
  }

  /** Adds a value after those with lower numbers. */
  add(value: Value): void {
    this.length++;
    const number = this.numberOf(value);
    const { pieces } = this;
    const isLast = number >= this.highest || number >= this.endOf(pieces.length - 1);
    this.highest = Math.max(this.highest, number);
    const at = isLast ? pieces.length : this.pieceOf(number);
    const piece = pieces[at];
    if (piece === undefined) {
      this.addLast(value);
      return;
    }
    piece.insert(this.indexIn(piece, number), value);
    if (piece.length > PIECE_MAX) pieces.splice(at + 1, 0, piece.cut(PIECE_MAX / 2));
  }

  /** Removes a value. Returns false if it is not in the list. */
  delete(value: Value): boolean {
    if (this.first === value) {
      this.shift();
      return true;
    }
    const number = this.numberOf(value);
    let at = this.pieceOf(number);
    let piece = this.pieces[at];
    let index = piece === undefined ? 0 : this.indexIn(piece, number);
    // Several values may have this number, so check each of them.
    for (; piece !== undefined; piece = this.pieces[++at], index = 0)
      for (; index < piece.length; index++) {
        const there = piece.at(index);
        if (there === value) {
          piece.remove(index);
          this.length--;
          if (piece.length === 0 && this.pieces.length > 1) this.pieces.splice(at, 1);
          return true;
        }
        if (there !== undefined && this.numberOf(there) !== number) return false;
      }
    return false;
  }

  private shift(): void {
    const piece = this.pieces[0];
    piece?.shift();
    this.length--;
    if (piece?.length === 0 && this.pieces.length > 1) this.pieces.shift();
  }

  /** Returns all values in a new array. */
  list(): Value[] {
    return this.pieces.flatMap((piece) => piece.list());
  }

  private addLast(value: Value): void {
    const last = this.pieces.at(-1);
    if (last !== undefined && last.length < PIECE_MAX) last.push(value);
    else this.pieces.push(new Deque([value]));
  }

  /**
   * Returns the index of the first piece that ends with this number or a higher one. If none does, returns
   * the number of pieces.
   */
  private pieceOf(number: number): number {
    const { pieces } = this;
    let from = 0;
    let to = pieces.length;
    if (this.endOf(0) >= number) return 0;
    if (this.endOf(to - 1) < number) return to;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (this.endOf(middle) < number) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  /** Returns the last number in a piece; -Infinity if the piece is empty. */
  private endOf(at: number): number {
    const piece = this.pieces[at];
    const last = piece?.at(piece.length - 1);
    return last === undefined ? -Infinity : this.numberOf(last);
  }

  /**
   * Returns the index of the first value in a piece with this number or a higher one. Mostly that is index 0.
   */
  private indexIn(piece: Deque<Value>, number: number): number {
    let from = 0;
    let to = piece.length;
    while (from < to) {
      const middle = from === 0 ? 0 : (from + to) >>> 1;
      const value = piece.at(middle);
      if (value !== undefined && this.numberOf(value) < number) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
