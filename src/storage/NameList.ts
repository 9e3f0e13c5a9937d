import { nameOffset } from '../entry/Entry';
import { SESSION_BYTES } from '../entry/payload';

/** A name's session, and then its entry's distance from the first entry of the list. */
export const NAME_BYTES = SESSION_BYTES + 4;

/** The names among consecutive entries, in the order of the log. */
export class NameList {
  private length: number;

  /** @param first the index of the first entry */
  constructor(
    readonly first: number,
    private memory: Buffer = Buffer.alloc(0),
  ) {
    this.length = memory.length;
  }

  /** NAME_BYTES for each name. */
  get bytes(): Buffer {
    return this.memory.subarray(0, this.length);
  }

  /** Adds the name of the entry in this range of bytes, if it has one. */
  add(index: number, bytes: Buffer, start = 0, end = bytes.length): void {
    const from = nameOffset(bytes, start, end);
    if (from < 0) return;
    const at = this.length;
    this.length += NAME_BYTES;
    if (this.length > this.memory.length) this.memory = Buffer.concat([this.memory], 2 * this.length);
    // A loop, because Buffer's `copy` would first allocate a view.
    for (let each = 0; each < SESSION_BYTES; each++) this.memory[at + each] = bytes[from + each] ?? 0;
    this.memory.writeUInt32BE(index - this.first, at + SESSION_BYTES);
  }
}
