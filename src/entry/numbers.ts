/**
 * Reads and writes the numbers in an entry's bytes. The caller checks that the offsets are within the buffer.
 */

const HALF = 0x1000000;

/**
 * Reads a number of 6 bytes, big-endian. Unlike readUIntBE, it gives V8 an integer, which needs no allocation
 * on the heap.
 */
export function readNumber(bytes: Buffer, at: number): number {
  return readHalf(bytes, at) * HALF + readHalf(bytes, at + 3);
}

/** Writes a number of 6 bytes, big-endian. @throws RangeError when it does not fit. */
export function writeNumber(number: number, into: Buffer, at: number): void {
  if (!(number >= 0 && number < HALF * HALF)) throw new RangeError(`${number} does not fit into an entry`);
  writeHalf(number / HALF, into, at);
  writeHalf(number, into, at + 3);
}

/**
 * Writes a number of 4 bytes, big-endian, and returns the offset after it. writeUInt32BE would make five
 * more calls for its checks.
 *
 * @throws RangeError when it does not fit.
 */
export function writeUint32(number: number, into: Buffer, at: number): number {
  if (number !== number >>> 0 || at + 4 > into.length)
    throw new RangeError(`${number} does not fit at ${at}`);
  into[at] = number >>> 24;
  into[at + 1] = number >>> 16;
  into[at + 2] = number >>> 8;
  into[at + 3] = number;
  return at + 4;
}

/** Reads a number of 3 bytes, big-endian. */
export function readHalf(bytes: Buffer, at: number): number {
  return ((bytes[at] ?? 0) << 16) | ((bytes[at + 1] ?? 0) << 8) | (bytes[at + 2] ?? 0);
}

/** Writes the lowest 3 bytes of a number's whole part. */
function writeHalf(number: number, into: Buffer, at: number): void {
  into[at] = number >>> 16;
  into[at + 1] = number >>> 8;
  into[at + 2] = number;
}
