/**
 * The layout of a checkpoint. Each number takes 6 bytes.
 *
 * | part | fields |
 * | --- | --- |
 * | head | the last indexed entry ({@link encodePoint}), the number of entries |
 * | each entry | index, bytes |
 * | each pair | entryIndex, logNumber, bytes, length of the key, key |
 *
 * A pair with a TTL has HAS_TTL added to the length of its key. After its key come createdAt and ttlMs.
 */
import { readNumber, writeNumber } from '../../entry/numbers';
import { encodePoint, NUMBER_BYTES, POINT_BYTES, type LogPoint } from '../../entry/LogPoint';
import type { PairIndex, PairSnapshot, PairTtl, SnapshotPair } from './PairIndex';

const HEAD_BYTES = POINT_BYTES + NUMBER_BYTES;
const ENTRY_ROW_BYTES = 2 * NUMBER_BYTES;
const LOG_NUMBER_AT = NUMBER_BYTES;
const BYTES_AT = 2 * NUMBER_BYTES;
const KEY_LENGTH_AT = 3 * NUMBER_BYTES;
const KEY_AT = 4 * NUMBER_BYTES;
const HAS_TTL = 0x10000;
const TTL_FIELDS_BYTES = 2 * NUMBER_BYTES;

export function checkpointBytes({ entries, count, keyBytes, ttlCount }: PairIndex): number {
  return (
    HEAD_BYTES + entries.count * ENTRY_ROW_BYTES + count * KEY_AT + keyBytes + ttlCount * TTL_FIELDS_BYTES
  );
}

/** Yields pieces of `stepLength` entries or pairs. */
export function* encodeCheckpoint(
  point: LogPoint,
  { entries, pairs }: PairSnapshot,
  stepLength: number,
): Generator<Buffer> {
  const head = Buffer.concat([encodePoint(point)], HEAD_BYTES);
  writeNumber(entries.count, head, POINT_BYTES);
  yield head;
  for (const some of inGroups(entries, stepLength)) yield encodeEntryRows(some);
  for (const some of inGroups(pairs, stepLength)) yield encodePairs(some);
}

/**
 * Fills an empty index, and yields after each `stepLength` entries or pairs. It leaves out those at or below
 * the floor: a later entry copies, replaces or deletes such a pair.
 */
export function* loadCheckpoint(
  content: Buffer,
  index: PairIndex,
  floorIndex: number,
  stepLength: number,
): Generator<void> {
  const pairsAt = HEAD_BYTES + readNumber(content, POINT_BYTES) * ENTRY_ROW_BYTES;
  let count = 0;
  for (let at = HEAD_BYTES; at < pairsAt; at += ENTRY_ROW_BYTES) {
    const entryIndex = readNumber(content, at);
    if (entryIndex > floorIndex) index.loadEntry(entryIndex, readNumber(content, at + NUMBER_BYTES));
    if (++count % stepLength === 0) yield;
  }
  for (let at = pairsAt, end; at < content.length; at = end) {
    const keyLength = readNumber(content, at + KEY_LENGTH_AT);
    const keyEnd = at + KEY_AT + (keyLength % HAS_TTL);
    end = keyLength < HAS_TTL ? keyEnd : keyEnd + TTL_FIELDS_BYTES;
    const location = {
      entryIndex: readNumber(content, at),
      logNumber: readNumber(content, at + LOG_NUMBER_AT),
      bytes: readNumber(content, at + BYTES_AT),
    };
    const ttl = end === keyEnd ? null : readTtl(content, keyEnd, location.logNumber);
    if (location.entryIndex > floorIndex)
      index.loadPair(content.toString('latin1', at + KEY_AT, keyEnd), location, ttl);
    if (++count % stepLength === 0) yield;
  }
}

function readTtl(content: Buffer, at: number, logNumber: number): PairTtl {
  return { logNumber, createdAt: readNumber(content, at), ttlMs: readNumber(content, at + NUMBER_BYTES) };
}

function* inGroups<Item>(items: Iterable<Item>, length: number): Generator<Item[]> {
  const group: Item[] = [];
  for (const item of items) if (group.push(item) === length) yield group.splice(0);
  if (group.length > 0) yield group;
}

function encodeEntryRows(entries: readonly [number, number][]): Buffer {
  const piece = Buffer.allocUnsafe(entries.length * ENTRY_ROW_BYTES);
  let at = 0;
  for (const [index, bytes] of entries) {
    writeNumber(index, piece, at);
    writeNumber(bytes, piece, at + NUMBER_BYTES);
    at += ENTRY_ROW_BYTES;
  }
  return piece;
}

function encodePairs(pairs: readonly SnapshotPair[]): Buffer {
  const piece = Buffer.allocUnsafe(
    pairs.reduce((sum, [keyText]) => sum + KEY_AT + keyText.length + TTL_FIELDS_BYTES, 0),
  );
  let at = 0;
  for (const [keyText, { entryIndex, logNumber, bytes }, ttl] of pairs) {
    writeNumber(entryIndex, piece, at);
    writeNumber(logNumber, piece, at + LOG_NUMBER_AT);
    writeNumber(bytes, piece, at + BYTES_AT);
    writeNumber(keyText.length + (ttl === null ? 0 : HAS_TTL), piece, at + KEY_LENGTH_AT);
    at += KEY_AT + piece.write(keyText, at + KEY_AT, 'latin1');
    if (ttl === null) continue;
    writeNumber(ttl.createdAt, piece, at);
    writeNumber(ttl.ttlMs, piece, at + NUMBER_BYTES);
    at += TTL_FIELDS_BYTES;
  }
  return piece.subarray(0, at);
}
