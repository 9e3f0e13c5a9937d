import BTree from 'sorted-btree';
import { PAIR_HEADER_BYTES } from '../../entry/copy';
import { ENTRY_BYTES_MIN } from '../../entry/Entry';
import { LENGTH_BYTES } from '../../entry/entryFrames';

/** Where a pair is in the log. Its value stays there. */
export interface PairLocation {
  /** The index of its last put or copy. */
  readonly holder: number;
  /** The number of its put, which users call the pair's index. */
  readonly logNumber: number;
  /** The bytes of its key and value. */
  readonly bytes: number;
}

/** Bytes of a holder in a file, apart from its pairs. */
const HOLDER_BYTES = LENGTH_BYTES + ENTRY_BYTES_MIN;

/** The name of a key has one character for each byte of its UTF-8. So names are sorted as those bytes are. */
export function nameOf(key: Buffer): string {
  return key.toString('latin1');
}

/** The locations of pairs, by the names of their keys and by their holders. Only this class sets its fields. */
export class PairIndex {
  /** The bytes of all keys and values, and those of the keys alone. */
  bytes = 0;
  keyBytes = 0;
  /** {@link heldBytes} of the entries up to the end of the log's first file. */
  heldInFirstFile = 0;

  private firstFileEnd = Infinity;
  private readonly byName = new BTree<string, PairLocation>([], (a, b) => (a < b ? -1 : a === b ? 0 : 1));
  /** The {@link heldBytes} of each holder. */
  private readonly byHolder = new BTree<number, number>([], (a, b) => a - b);

  get count(): number {
    return this.byName.size;
  }

  /** Infinity if there are no pairs. */
  get firstHolder(): number {
    return this.byHolder.minKey() ?? Infinity;
  }

  /** The lowest first. */
  holders(): Iterable<number> {
    return this.byHolder.keys();
  }

  get(name: string): PairLocation | undefined {
    return this.byName.get(name);
  }

  /** The pairs from a name on, in order. The index must not change during the loop. */
  from(name: string): Iterable<[string, PairLocation]> {
    return this.byName.entries(name);
  }

  /** All present pairs, in order, whatever changes later. Only the parts that change are copied. */
  snapshot(): Iterable<[string, PairLocation]> {
    return this.byName.clone().entries();
  }

  /** The bytes that present pairs take in a range of entries. Their copies take no more. */
  heldBytes(from: number, to: number): number {
    let sum = 0;
    this.byHolder.forRange(from, to, true, (_, bytes) => {
      sum += bytes;
    });
    return sum;
  }

  /** Sets the last index of the log's first file; Infinity while that file grows. */
  setFirstFileEnd(index: number): void {
    if (index === this.firstFileEnd) return;
    this.firstFileEnd = index;
    this.heldInFirstFile = this.heldBytes(0, index);
  }

  set(name: string, location: PairLocation): void {
    const before = this.byName.get(name);
    if (before !== undefined) this.addBytes(name, before, -1);
    this.byName.set(name, location);
    this.addBytes(name, location, 1);
  }

  delete(name: string): void {
    const before = this.byName.get(name);
    if (before === undefined) return;
    this.byName.delete(name);
    this.addBytes(name, before, -1);
  }

  private addBytes(name: string, { holder, bytes }: PairLocation, sign: 1 | -1): void {
    this.bytes += sign * bytes;
    this.keyBytes += sign * name.length;
    const before = this.byHolder.get(holder);
    const after = (before ?? HOLDER_BYTES) + sign * (PAIR_HEADER_BYTES + bytes);
    const holdsPairs = after > HOLDER_BYTES;
    if (holdsPairs) this.byHolder.set(holder, after);
    else this.byHolder.delete(holder);
    if (holder <= this.firstFileEnd) this.heldInFirstFile += (holdsPairs ? after : 0) - (before ?? 0);
  }
}
