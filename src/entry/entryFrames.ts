import { ENTRY_BYTES_MAX, ENTRY_BYTES_MIN, parseEntry, type Entry } from './Entry';
import { MalformedEntryError } from '../shared/errors';
import { writeUint32 } from './numbers';

/** The size in bytes of each entry's length prefix. */
export const LENGTH_BYTES = 4;

/**
 * Encodes entries one after the other, each with a length prefix. The journal, backups, append messages and
 * the responses to backup requests use this form.
 */
export function encodeEntries(entries: readonly Entry[]): Buffer {
  const bytes = Buffer.allocUnsafe(framedBytes(entries));
  writeEntries(entries, bytes, 0);
  return bytes;
}

/** The number of bytes that {@link writeEntries} writes. */
export function framedBytes(entries: readonly Entry[]): number {
  let length = 0;
  for (const { bytes } of entries) length += LENGTH_BYTES + bytes.length;
  return length;
}

/**
 * Writes the same bytes as {@link encodeEntries} into a buffer, which must be large enough, from `start` on.
 * Returns the offset after the last entry.
 */
export function writeEntries(entries: readonly Entry[], into: Buffer, start: number): number {
  let at = start;
  for (const { bytes } of entries) {
    at = writeUint32(bytes.length, into, at);
    // For small pieces this takes a third of the time of Buffer's copy.
    into.set(bytes, at);
    at += bytes.length;
  }
  return at;
}

/** Reads the length prefix at an offset. @throws MalformedEntryError when no entry can have that length. */
export function readEntryLength(bytes: Buffer, at: number): number {
  if (bytes.length - at < LENGTH_BYTES) throw new MalformedEntryError('a length is cut short');
  const length = bytes.readUInt32BE(at);
  if (length < ENTRY_BYTES_MIN || length > ENTRY_BYTES_MAX)
    throw new MalformedEntryError(`an entry of ${length} bytes is out of range`);
  return length;
}

/**
 * Returns the offset of each entry's length prefix in the result of {@link encodeEntries}, and then the end
 * of the last entry.
 *
 * @throws MalformedEntryError
 */
export function entryBounds(bytes: Buffer): number[] {
  const bounds = [0];
  let at = 0;
  while (at < bytes.length) {
    at += LENGTH_BYTES + readEntryLength(bytes, at);
    bounds.push(at);
  }
  if (at > bytes.length) throw cutShort();
  return bounds;
}

/** Decodes the result of {@link encodeEntries}. The entries are views of it. @throws MalformedEntryError */
export function decodeEntries(bytes: Buffer): Entry[] {
  const entries: Entry[] = [];
  let at = 0;
  while (at < bytes.length) {
    const start = at + LENGTH_BYTES;
    at = start + readEntryLength(bytes, at);
    if (at > bytes.length) throw cutShort();
    entries.push(parseEntry(bytes.subarray(start, at)));
  }
  return entries;
}

function cutShort(): MalformedEntryError {
  return new MalformedEntryError('an entry is cut short');
}
