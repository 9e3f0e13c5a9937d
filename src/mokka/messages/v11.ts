/** Protocol version 11, the latest. A forwarded push has its serial, and the answer repeats it. */

import { ProtocolError } from '../../errors';
import type { Codecs, MessageCodec } from './fields';
import {
  isWholeNumber,
  type AnswersMessage,
  type ForwardInOrderMessage,
  type ForwardMessage,
  type OfCall,
} from './LogMessage';
import { VERSION_10 } from './v10';

/** In the answer to a push that came over a link of an earlier version. No call has this serial. */
const NO_SERIAL = 0;

function serialsOf(items: readonly OfCall[]): number[] {
  return items.map(({ serial }) => serial ?? NO_SERIAL);
}

/** Gives each item, which was just decoded, its serial. @throws ProtocolError */
function setSerials(items: readonly OfCall[], serials: unknown): void {
  if (!Array.isArray(serials) || serials.length !== items.length || !serials.every(isWholeNumber))
    throw new ProtocolError('a log message is malformed: its pushes and their serials do not match');
  for (const [at, item] of items.entries()) Object.assign(item, { serial: serials[at] });
}

/** The message of version 10 with one more list: the serials of its items. */
function withSerials<Message extends ForwardMessage | ForwardInOrderMessage | AnswersMessage>(
  earlier: MessageCodec<Message>,
  itemsOf: (message: Message) => readonly OfCall[],
): MessageCodec<Message> {
  return {
    tag: earlier.tag,
    toWire: (message) => [...earlier.toWire(message), serialsOf(itemsOf(message))],
    fromWire: (wire) => {
      const fields: unknown[] = Array.isArray(wire) ? wire : [];
      const message = earlier.fromWire(fields.slice(0, -1));
      setSerials(itemsOf(message), fields.at(-1));
      return message;
    },
  };
}

const forward = withSerials(VERSION_10.forward, ({ pushes }) => pushes);
const forwardInOrder = withSerials(VERSION_10.forwardInOrder, ({ pushes }) => pushes);
const answers = withSerials(VERSION_10.answers, ({ committed, refused }) => [...committed, ...refused]);

export const VERSION_11 = { ...VERSION_10, forward, forwardInOrder, answers } satisfies Codecs;
