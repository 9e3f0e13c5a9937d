import { z } from 'zod';
import { IDENTITY_BYTES } from '../../../entry/LogPoint';
import { bytesOf, entryNumber } from '../fields';
import { incarnation } from '../incarnation';
import type { ReadmitMessage } from '../LogMessage';
import { messageForm } from '../MessageForm';

const TAG = 3;

export const readmitV7 = messageForm({
  tag: TAG,
  schema: z.tuple([z.literal(TAG), entryNumber, incarnation, entryNumber, bytesOf(IDENTITY_BYTES)]),
  toWire: (message: ReadmitMessage) => [
    TAG,
    message.term,
    message.incarnation,
    message.index,
    identityBytes(message.identity),
  ],
  fromWire: (wire) => ({
    type: 'readmit',
    term: wire[1],
    incarnation: wire[2],
    index: wire[3],
    identity: wire[4].toString('hex'),
  }),
});

function identityBytes(identity: string): Buffer {
  return Buffer.from(identity, 'hex');
}
