import { ProtocolError } from '../shared/errors';
import { ANSWER_PACKETS_MAX } from '../limits/connections';
import { writeUint32 } from '../entry/numbers';

/**
 * Encodes requests and answers as axon's req and rep sockets do. A request is [packet, id] or only [id]. An
 * answer is [error, packet…, id], and its error is always null. Each packet has an extra byte before it, so
 * that it never begins with `s:` or `j:`. axon would deliver such a packet as a string or as parsed JSON.
 */
const VERSION_BITS = 1 << 4;
const META_BYTES = 1;
const LENGTH_BYTES = 4;
const PACKET_KIND = 0x01;
const ID_PREFIX = 's:';
const NO_ERROR = Buffer.from('j:null');

/** axon's id of a request, with its prefix. Only digits are allowed, so it is never `__proto__`. */
const ID = /^s:[0-9]{1,16}$/;
const ID_BYTES_MAX = 18;

/** A received request or answer. */
export interface ReceivedFrame {
  readonly id: string;
  /** Views of the frame's bytes. */
  readonly packets: readonly Buffer[];
}

/** Encodes a request with one packet. */
export function encodeRequest(packet: Buffer, id: string): Buffer {
  return encodeFrame([], [packet], [Buffer.from(ID_PREFIX + id)]);
}

/** Encodes a request without a packet. It only checks that the peer still answers. */
export function encodeKeepAlive(id: string): Buffer {
  return encodeFrame([], [], [Buffer.from(ID_PREFIX + id)]);
}

/** Encodes the answer to the request with this id, with at most ANSWER_PACKETS_MAX packets. */
export function encodeAnswer(packets: readonly Buffer[], id: string): Buffer {
  return encodeFrame([NO_ERROR], packets, [Buffer.from(ID_PREFIX + id)]);
}

/** @throws ProtocolError when the arguments are not a request. */
export function decodeRequest(args: readonly Buffer[]): ReceivedFrame {
  return decode(args, 0);
}

/** @throws ProtocolError when the arguments are not an answer. */
export function decodeAnswer(args: readonly Buffer[]): ReceivedFrame {
  if (args[0]?.equals(NO_ERROR) !== true) throw new ProtocolError('an answer does not begin with null');
  return decode(args, 1);
}

function decode(args: readonly Buffer[], first: number): ReceivedFrame {
  const last = args.length - 1;
  const idBytes = args[last];
  if (idBytes === undefined || last < first || idBytes.length > ID_BYTES_MAX)
    throw new ProtocolError('a frame has no id');
  const id = idBytes.toString('latin1');
  if (!ID.test(id)) throw new ProtocolError('an id is not a number');
  if (last - first > ANSWER_PACKETS_MAX) throw new ProtocolError('a frame has too many packets');
  const packets: Buffer[] = [];
  for (let i = first; i < last; i++) {
    const arg = args[i];
    if (arg?.[0] !== PACKET_KIND) throw new ProtocolError('an argument is not a packet');
    packets.push(arg.subarray(1));
  }
  return { id: id.slice(ID_PREFIX.length), packets };
}

/**
 * Encodes a frame as axon's own encoder does, with a single allocation. Each packet gets its prefix byte,
 * PACKET_KIND, here, and is copied only once.
 */
export function encodeFrame(
  head: readonly Buffer[],
  packets: readonly Buffer[] = [],
  tail: readonly Buffer[] = [],
): Buffer {
  let length = META_BYTES;
  for (const arg of head) length += LENGTH_BYTES + arg.length;
  for (const packet of packets) length += LENGTH_BYTES + 1 + packet.length;
  for (const arg of tail) length += LENGTH_BYTES + arg.length;
  const frame = Buffer.allocUnsafe(length);
  frame[0] = VERSION_BITS | (head.length + packets.length + tail.length);
  let at = META_BYTES;
  for (const arg of head) at = writeArgument(arg, frame, at);
  for (const packet of packets) {
    at = writeUint32(packet.length + 1, frame, at);
    frame[at++] = PACKET_KIND;
    frame.set(packet, at);
    at += packet.length;
  }
  for (const arg of tail) at = writeArgument(arg, frame, at);
  return frame;
}

/** Writes an argument with its length, and returns the offset after it. */
function writeArgument(arg: Buffer, frame: Buffer, at: number): number {
  frame.set(arg, writeUint32(arg.length, frame, at));
  return at + LENGTH_BYTES + arg.length;
}
