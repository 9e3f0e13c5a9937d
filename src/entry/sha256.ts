import { createHash, hash } from 'node:crypto';

/**
 * Inputs up to this length, bytes, are hashed in one call. Copying longer ones would cost more than it saves.
 */
const ONE_CALL_BYTES_MAX = 4096;

const oneCallBytes = Buffer.alloc(ONE_CALL_BYTES_MAX);

/**
 * Caches views of the beginning of `oneCallBytes`, by their length. Making a view takes a third of the time
 * of hashing an entry.
 */
const views: (Buffer | undefined)[] = [];

/**
 * SHA-256 over the bytes of `first` from `from` on, then those of `second` up to `to`. Returns 32 characters
 * of latin1, which node:crypto calls binary. Making a Buffer would take twice as long as hashing an entry.
 */
export function sha256(first: Buffer, from: number, second: Buffer, to: number): string {
  const firstBytes = first.length - from;
  if (firstBytes + second.length > ONE_CALL_BYTES_MAX)
    return createHash('sha256').update(first.subarray(from)).update(second.subarray(0, to)).digest('binary');
  // A loop, because Buffer's `copy` would first allocate a view to copy only a part of a buffer.
  for (let at = 0; at < firstBytes; at++) oneCallBytes[at] = first[from + at] ?? 0;
  oneCallBytes.set(second, firstBytes);
  const length = firstBytes + to;
  return hash('sha256', (views[length] ??= oneCallBytes.subarray(0, length)), 'binary');
}

/** SHA-256 of a single buffer. Returns the digest as 32 characters of latin1. */
export function sha256OfBytes(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'binary');
}

/** SHA-256 over the UTF-8 of a text, in 64 hex digits. */
export function sha256OfText(text: string): string {
  return hash('sha256', text, 'hex');
}
