/** Protocol version 9, which release 0.4.0 speaks. A released version never changes (docs/developing.md). */
import { z } from 'zod';
import { bytes, number, messageCodec, entryNumber, type Codecs } from './fields';
import type { ForwardInOrderMessage, ReadersMessage } from './LogMessage';
import { decodePushes, encodePushes } from './v7';
import { VERSION_8 } from './v8';

const FORWARD_IN_ORDER = 18;

const forwardInOrder = messageCodec({
  tag: FORWARD_IN_ORDER,
  schema: z.tuple([z.literal(FORWARD_IN_ORDER), number, number, number, bytes]),
  toWire: ({ first, pushes }: ForwardInOrderMessage) => [
    FORWARD_IN_ORDER,
    first.sequence,
    first.position,
    first.committed,
    encodePushes(pushes),
  ],
  fromWire: (wire) => ({
    type: 'forwardInOrder',
    first: { sequence: wire[1], position: wire[2], committed: wire[3] },
    pushes: decodePushes(wire[4]),
  }),
});

const READERS = 19;

const readers = messageCodec({
  tag: READERS,
  schema: z.tuple([z.literal(READERS), entryNumber]),
  toWire: (message: ReadersMessage) => [READERS, message.term],
  fromWire: (wire) => ({ type: 'readers', term: wire[1] }),
});

export const VERSION_9 = { ...VERSION_8, forwardInOrder, readers } satisfies Codecs;
