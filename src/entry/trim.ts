import { decodePoint, encodePoint, IDENTITY_BYTES, POINT_BYTES, type LogPoint } from './LogPoint';
import { MalformedEntryError } from '../shared/errors';

/** The content of a trim's entry: all entries up to and including the floor are removed from the log. */
export interface Trim {
  readonly floor: LogPoint;
  /** The identity of the log's cluster, 32 hex digits. */
  readonly identity: string;
}

/** Version of the layout. A later version may need more data, such as the members at the floor. */
const LAYOUT = 1;
const IDENTITY_AT = 1 + POINT_BYTES;

/** Bytes of the content of a trim's entry. */
export const TRIM_BYTES = IDENTITY_AT + IDENTITY_BYTES;

/** Encodes the content of a trim's entry: layout (1 byte), floor ({@link encodePoint}), identity (16). */
export function encodeTrim({ floor, identity }: Trim): Buffer {
  return Buffer.concat([Buffer.of(LAYOUT), encodePoint(floor), Buffer.from(identity, 'hex')]);
}

/** @throws MalformedEntryError when the bytes are not the content of a trim. */
export function decodeTrim(content: Buffer): Trim {
  if (content.length !== TRIM_BYTES || content[0] !== LAYOUT)
    throw new MalformedEntryError(`a trim of ${content.length} bytes and layout ${String(content[0])}`);
  const floor = decodePoint(content.subarray(1));
  if (floor.index === 0) throw new MalformedEntryError('a trim that removes nothing');
  return { floor, identity: content.toString('hex', IDENTITY_AT) };
}
