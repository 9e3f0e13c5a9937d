import { z } from 'zod';
import { PAYLOAD_BYTES_MAX } from '../../../entry/Entry';
import { ProtocolError } from '../../../errors';
import { FORWARD_PUSHES_MAX } from '../../../limits';
import { bytes } from '../fields';
import type { ForwardMessage } from '../LogMessage';
import { messageForm } from '../MessageForm';
import { isEntryNumber, type ForwardedPush } from '../pushes';

const TAG = 4;

export const forwardV7 = messageForm({
  tag: TAG,
  schema: z.tuple([z.literal(TAG), bytes]),
  toWire: (message: ForwardMessage) => [TAG, encodePushes(message.pushes)],
  fromWire: (wire) => ({ type: 'forward', pushes: decodePushes(wire[1]) }),
});

/**
 * Layout of a forwarded push: `since`, `ifLast` and `ifKeyLast` (doubles, NONE for null), length of the payload,
 * payload.
 */
const NONE = -1;
const IF_LAST_AT = 8;
const IF_KEY_LAST_AT = IF_LAST_AT + 8;
const LENGTH_AT = IF_KEY_LAST_AT + 8;
const PAYLOAD_AT = LENGTH_AT + 4;

/** Encodes pushes into one buffer. */
export function encodePushes(pushes: readonly ForwardedPush[]): Buffer {
  let length = 0;
  for (const { payload } of pushes) length += PAYLOAD_AT + payload.length;
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { since, ifLast, ifKeyLast, payload } of pushes) {
    bytes.writeDoubleBE(since ?? NONE, at);
    bytes.writeDoubleBE(ifLast ?? NONE, at + IF_LAST_AT);
    bytes.writeDoubleBE(ifKeyLast ?? NONE, at + IF_KEY_LAST_AT);
    bytes.writeUInt32BE(payload.length, at + LENGTH_AT);
    bytes.set(payload, at + PAYLOAD_AT);
    at += PAYLOAD_AT + payload.length;
  }
  return bytes;
}

/** Decodes the result of {@link encodePushes}. The payloads are views of `bytes`. @throws ProtocolError */
export function decodePushes(bytes: Buffer): ForwardedPush[] {
  const pushes: ForwardedPush[] = [];
  let at = 0;
  while (at < bytes.length) {
    if (pushes.length === FORWARD_PUSHES_MAX)
      throw new ProtocolError(`more than ${FORWARD_PUSHES_MAX} pushes in one message`);
    const start = at + PAYLOAD_AT;
    if (start > bytes.length) throw new ProtocolError('a forwarded push is cut short');
    const since = readNumberOrNone(bytes, at);
    const ifLast = readNumberOrNone(bytes, at + IF_LAST_AT);
    const ifKeyLast = readNumberOrNone(bytes, at + IF_KEY_LAST_AT);
    const length = bytes.readUInt32BE(at + LENGTH_AT);
    at = start + length;
    if (at > bytes.length || length > PAYLOAD_BYTES_MAX)
      throw new ProtocolError(`a forwarded push of ${length} bytes is cut short or too long`);
    pushes.push({ since, ifLast, ifKeyLast, payload: bytes.subarray(start, at) });
  }
  return pushes;
}

function readNumberOrNone(bytes: Buffer, at: number): number | null {
  const number = bytes.readDoubleBE(at);
  if (number === NONE) return null;
  if (!isEntryNumber(number)) throw new ProtocolError('a forwarded push names no position');
  return number;
}
