import { z } from 'zod';
import { entryNumber } from '../fields';
import type { ReadersMessage } from '../LogMessage';
import { messageForm } from '../MessageForm';

const TAG = 19;

export const readersV9 = messageForm({
  tag: TAG,
  schema: z.tuple([z.literal(TAG), entryNumber]),
  toWire: (message: ReadersMessage) => [TAG, message.term],
  fromWire: (wire) => ({ type: 'readers', term: wire[1] }),
});
