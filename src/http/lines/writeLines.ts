import { Socket } from 'node:net';
import type { Outgoing } from '../answers/messages';
import { KiB } from '../../limits/bytes';

/**
 * An NDJSON response's chunks of up to this many characters go straight to the socket. Even in UTF-8 they
 * cannot fill its buffer of 16 KiB.
 */
const HTTP_DIRECT_CHUNK_LENGTH_MAX = 4 * KiB;

/** Writes a piece of an answer that is sent little by little. */
export function writeLines(outgoing: Outgoing, text: string, isFirst: boolean): void {
  const { socket } = outgoing;
  const isShortChunk =
    outgoing.chunkedEncoding === true && text !== '' && text.length <= HTTP_DIRECT_CHUNK_LENGTH_MAX;
  // Write a short HTTP chunk directly, because Node.js would make four writes of it. The first chunk, which
  // may need the response's headers before it, and chunks that must wait for a drain still go through
  // Node.js.
  if (
    isShortChunk &&
    !isFirst &&
    outgoing.writableLength === 0 &&
    socket instanceof Socket &&
    socket.writable
  )
    socket.write(`${Buffer.byteLength(text).toString(16)}\r\n${text}\r\n`);
  // Until the client reads it, a string would be in memory twice: as text, and as the bytes to send.
  else outgoing.write(outgoing.writableNeedDrain ? Buffer.from(text) : text);
}
