/** The codecs of a follower's requests with JSON: those of consumers, and orders to erase. */
import { z } from 'zod';
import { decodeEntries, encodeEntries } from '../../entry/entryFrames';
import { bytes, messageCodec, number } from './fields';
import type { CalledMessage, CallMessage, EraseMessage } from './LogMessage';
import { decodeOrder, encodeOrder } from '../../entry/order';

const CALL = 26;

const call = messageCodec({
  tag: CALL,
  schema: z.tuple([z.literal(CALL), number, bytes]),
  toWire: ({ id, request }: CallMessage) => [CALL, id, toJson(request)],
  fromWire: ([, id, request]) => ({ type: 'call', id, request: fromJson(request) }),
});

const CALLED = 27;

const called = messageCodec({
  tag: CALLED,
  schema: z.tuple([z.literal(CALLED), number, bytes, bytes]),
  toWire: ({ id, content, entries }: CalledMessage) => [CALLED, id, toJson(content), encodeEntries(entries)],
  fromWire: ([, id, content, entries]) => ({
    type: 'called',
    id,
    content: fromJson(content),
    entries: decodeEntries(entries),
  }),
});

const ERASE = 28;

const erase = messageCodec({
  tag: ERASE,
  schema: z.tuple([z.literal(ERASE), number, bytes]),
  toWire: ({ after, order }: EraseMessage) => [ERASE, after, encodeOrder(order)],
  fromWire: ([, after, order]) => ({ type: 'erase', after, order: decodeOrder(order) }),
});

function toJson(content: object | null): Buffer {
  return Buffer.from(JSON.stringify(content));
}

function fromJson(json: Buffer): object | null {
  const content: unknown = JSON.parse(json.toString());
  if (typeof content !== 'object') throw new Error('its content is no object');
  return content;
}

export const CALL_CODECS = { call, called, erase };
