import { isPairEntry, readNumber, writeNumber, type Entry } from '../../entry/Entry';
import { decodePoint, encodePoint, NUMBER_BYTES, POINT_BYTES, type LogPoint } from '../../entry/LogPoint';
import { CHECKPOINT_FACTOR } from '../../limits/pairs';
import type { LogStore } from '../../storage/LogStore';
import type { LocalLog } from '../log/LocalLog';
import type { PairIndex, PairLocation } from './PairIndex';

type NamedLocation = [string, PairLocation];

/** The index of pairs after a committed entry. */
export interface Checkpoint {
  readonly point: LogPoint;
  readonly pairs: Iterator<NamedLocation>;
}

const LOG_NUMBER_AT = NUMBER_BYTES;
const BYTES_AT = LOG_NUMBER_AT + NUMBER_BYTES;
const KEY_LENGTH_AT = BYTES_AT + 4;
const KEY_AT = KEY_LENGTH_AT + 2;

/**
 * Saves the index of pairs now and then, so that a start need not read the whole log. A checkpoint is only a cache.
 *
 * It begins with its point ({@link encodePoint}). Then, for each pair: holder (6 bytes), logNumber (6), bytes (4), length of the
 * key (2), key.
 */
export class Checkpoints {
  /** Bytes of the entries that were indexed since the last checkpoint. The first one is due at once. */
  private indexedBytes = Infinity;
  /** The index of the saved checkpoint; Infinity if there is none. */
  private savedIndex = Infinity;
  /** A checkpoint waits until the store has saved that its entry is committed. */
  private waiting: {
    readonly index: number;
    readonly bytes: number;
    readonly pieces: Iterator<Buffer>;
  } | null = null;

  constructor(
    private readonly log: LocalLog,
    private readonly store: Pick<LogStore, 'pairs' | 'commitIndex'>,
  ) {}

  /** The saved checkpoint, if it is of this log, and no entry after it is trimmed. */
  read(): Checkpoint | null {
    const content = this.store.pairs?.checkpoint?.read() ?? null;
    if (content === null) return null;
    const point = decodePoint(content);
    this.savedIndex = point.index;
    if (point.index > this.log.commitIndex || !this.log.isSameAt(point.index, point.bytes)) return null;
    this.indexedBytes = 0;
    return { point, pairs: decodePairs(content) };
  }

  /** An entry was indexed. See CHECKPOINT_AFTER_BYTES. */
  indexed(entry: Entry): void {
    this.indexedBytes += (isPairEntry(entry) ? 2 : 1) * entry.bytes.length;
  }

  /** Saves a checkpoint if one is due. The index has the entries up to `indexedTo`. */
  tick(index: PairIndex, indexedTo: number): void {
    const { log, store } = this;
    const file = store.pairs?.checkpoint;
    if (file === undefined || file.isWriting) return;
    if (this.savedIndex < log.floor.index) {
      file.remove();
      this.savedIndex = Infinity;
    }
    const { waiting } = this;
    if (waiting === null) this.takeIfDue(index, indexedTo);
    else if (waiting.index <= store.commitIndex) {
      this.waiting = null;
      if (file.write(waiting.pieces, waiting.bytes)) this.savedIndex = waiting.index;
    }
  }

  private takeIfDue(index: PairIndex, indexedTo: number): void {
    const { CHECKPOINT_AFTER_BYTES, PAIR_STEP_ENTRIES } = this.log.limits;
    const bytes = POINT_BYTES + index.count * KEY_AT + index.keyBytes;
    if (this.indexedBytes < Math.max(CHECKPOINT_AFTER_BYTES, CHECKPOINT_FACTOR * bytes)) return;
    const point = this.log.pointAt(indexedTo);
    if (point === null) return;
    this.indexedBytes = 0;
    this.waiting = { index: indexedTo, bytes, pieces: encode(point, index.snapshot(), PAIR_STEP_ENTRIES) };
  }
}

function* encode(point: LogPoint, pairs: Iterable<NamedLocation>, pieceLength: number): Generator<Buffer> {
  yield encodePoint(point);
  const piece: NamedLocation[] = [];
  for (const pair of pairs) if (piece.push(pair) === pieceLength) yield encodePairs(piece.splice(0));
  if (piece.length > 0) yield encodePairs(piece);
}

function encodePairs(pairs: readonly NamedLocation[]): Buffer {
  const piece = Buffer.allocUnsafe(pairs.reduce((sum, [name]) => sum + KEY_AT + name.length, 0));
  let at = 0;
  for (const [name, { holder, logNumber, bytes }] of pairs) {
    writeNumber(holder, piece, at);
    writeNumber(logNumber, piece, at + LOG_NUMBER_AT);
    piece.writeUInt32BE(bytes, at + BYTES_AT);
    piece.writeUInt16BE(name.length, at + KEY_LENGTH_AT);
    at += KEY_AT + piece.write(name, at + KEY_AT, 'latin1');
  }
  return piece;
}

function* decodePairs(content: Buffer): Generator<NamedLocation> {
  for (let at = POINT_BYTES, end; at < content.length; at = end) {
    end = at + KEY_AT + content.readUInt16BE(at + KEY_LENGTH_AT);
    const location = {
      holder: readNumber(content, at),
      logNumber: readNumber(content, at + LOG_NUMBER_AT),
      bytes: content.readUInt32BE(at + BYTES_AT),
    };
    yield [content.toString('latin1', at + KEY_AT, end), location];
  }
}
