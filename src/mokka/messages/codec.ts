/** Encodes and decodes the messages of the log, in the protocol version of a link. */
import { Packr, Unpackr } from 'msgpackr';
import type { PROTOCOL_VERSION, PROTOCOL_VERSION_LOWEST } from '../../transport/hello';
import { invariant, ProtocolError } from '../../shared/errors';
import type { LogMessage } from './LogMessage';
import type { MessageCodec } from './fields';
import { PUSH_CODECS } from './pushCodecs';
import { REPLICATION_CODECS } from './replicationCodecs';
import { REQUEST_CODECS, CALL_CODECS } from './requestCodecs';

type Messages = { readonly [Message in LogMessage as Message['type']]: Message };

type AllCodecs = { readonly [Type in keyof Messages]: MessageCodec<Messages[Type]> };

type Codecs = Partial<AllCodecs>;

const OF_11 = { ...REPLICATION_CODECS, ...PUSH_CODECS, ...REQUEST_CODECS };

/**
 * The codecs of each protocol version. The latest has a codec for every message: the compiler reports a
 * missing one.
 */
const CODECS: Record<typeof PROTOCOL_VERSION_LOWEST, Codecs> & Record<typeof PROTOCOL_VERSION, AllCodecs> = {
  11: OF_11,
  12: { ...OF_11, ...CALL_CODECS },
};

/** Decodes a message from an array that starts with the tag of its codec. */
type FromWire = (wire: unknown) => LogMessage;

interface Version {
  readonly codecs: Codecs;
  readonly byTag: ReadonlyMap<unknown, FromWire>;
}

const versions: ReadonlyMap<number, Version> = new Map(
  Object.entries(CODECS).map(([version, codecs]: [string, Codecs]) => [
    Number(version),
    { codecs, byTag: new Map(Object.values(codecs).map(({ tag, fromWire }) => [tag, fromWire])) },
  ]),
);

const packer = new Packr({ useRecords: false });
const unpacker = new Unpackr({ useRecords: false, mapsAsObjects: false });

export function knowsMessage(version: number, type: keyof Messages): boolean {
  return versionOf(version).codecs[type] !== undefined;
}

/**
 * Encodes a message for a link that speaks this protocol version. The version must know the message: senders
 * check that first.
 */
export function encodeLogMessage(message: LogMessage, version: number): Buffer {
  return packer.pack(toWire(message.type, message, version));
}

function toWire<Type extends keyof Messages>(
  type: Type,
  message: Messages[Type],
  version: number,
): readonly unknown[] {
  const codec = versionOf(version).codecs[type];
  invariant(codec !== undefined, () => `protocol version ${version} has no message ${type}`);
  return codec.toWire(message);
}

/**
 * Reads a message that came on a link that speaks this protocol version.
 *
 * @throws ProtocolError when the bytes are no message of this version within the limits.
 */
export function decodeLogMessage(bytes: Buffer, version: number): LogMessage {
  const { byTag } = versionOf(version);
  checkMsgpackShape(bytes);
  let unpacked: unknown;
  try {
    unpacked = unpacker.unpack(bytes);
  } catch (cause) {
    throw new ProtocolError('a log message is not msgpack', { cause });
  }
  const fromWire = Array.isArray(unpacked) ? byTag.get(unpacked[0]) : undefined;
  if (fromWire === undefined) throw new ProtocolError('a log message of no known type');
  return fromWire(unpacked);
}

function versionOf(version: number): Version {
  const known = versions.get(version);
  invariant(known !== undefined, () => `no protocol version ${version}`);
  return known;
}

/** Levels of arrays: a message, a list in it, and the items of that list. */
const DEPTH_MAX = 3;

/**
 * Number of bytes after the tag, for values of a fixed size: numbers as they are packed here, nil and
 * booleans.
 */
const SCALAR_BYTES: ReadonlyMap<number, number> = new Map([
  [0xc0, 0],
  [0xc2, 0],
  [0xc3, 0],
  [0xcb, 8],
  [0xcc, 1],
  [0xcd, 2],
  [0xce, 4],
]);

/** For binary data: number of bytes after the tag that hold its length. */
const BINARY_LENGTH_BYTES: ReadonlyMap<number, number> = new Map([
  [0xc4, 1],
  [0xc5, 2],
  [0xc6, 4],
]);

const POSITIVE_FIXINT_MAX = 0x7f;
const FIXARRAY = 0x90;
const FIXSTR = 0xa0;
const FIXSTR_MAX = 0xbf;
const ARRAY_16 = 0xdc;

/**
 * Checks that the bytes are exactly one msgpack value, that it has only the few kinds of values that messages
 * use, and that no length in it goes beyond the end.
 *
 * Call this before msgpackr. From other input msgpackr also makes maps, sets, regular expressions and
 * functions. If there are surplus bytes, the text of its error contains everything it has read.
 *
 * @throws ProtocolError
 */
function checkMsgpackShape(bytes: Buffer): void {
  if (endOfValue(bytes, 0, 1) !== bytes.length)
    throw new ProtocolError('a log message has bytes after its end');
}

function endOfValue(bytes: Buffer, at: number, depth: number): number {
  const tag = bytes[at] ?? cutShort();
  const next = at + 1;
  if (tag <= POSITIVE_FIXINT_MAX) return next;
  if (tag >= FIXSTR && tag <= FIXSTR_MAX) return endWithin(bytes, next + tag - FIXSTR);
  if (tag >= FIXARRAY && tag < FIXSTR) return endOfArray(bytes, next, tag - FIXARRAY, depth);
  if (tag === ARRAY_16) {
    const start = endWithin(bytes, next + 2);
    return endOfArray(bytes, start, bytes.readUInt16BE(next), depth);
  }
  const scalarBytes = SCALAR_BYTES.get(tag);
  if (scalarBytes !== undefined) return endWithin(bytes, next + scalarBytes);
  const lengthBytes = BINARY_LENGTH_BYTES.get(tag);
  if (lengthBytes === undefined)
    throw new ProtocolError(`a log message has a value of the kind 0x${tag.toString(16)}`);
  const start = endWithin(bytes, next + lengthBytes);
  return endWithin(bytes, start + bytes.readUIntBE(next, lengthBytes));
}

function endOfArray(bytes: Buffer, start: number, count: number, depth: number): number {
  if (depth > DEPTH_MAX) throw new ProtocolError('a log message has lists within its lists');
  let at = start;
  for (let read = 0; read < count; read++) at = endOfValue(bytes, at, depth + 1);
  return at;
}

function endWithin(bytes: Buffer, end: number): number {
  return end <= bytes.length ? end : cutShort();
}

function cutShort(): never {
  throw new ProtocolError('a log message is cut short');
}
