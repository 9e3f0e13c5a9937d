import { z } from 'zod';
import { bytes, number } from '../fields';
import type { ForwardInOrderMessage } from '../LogMessage';
import { messageForm } from '../MessageForm';
import { decodePushes, encodePushes } from './forward.v7';

const TAG = 18;

export const forwardInOrderV9 = messageForm({
  tag: TAG,
  schema: z.tuple([z.literal(TAG), number, number, number, bytes]),
  toWire: ({ first, pushes }: ForwardInOrderMessage) => [
    TAG,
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
