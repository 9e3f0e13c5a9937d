/**
 * Protocol version 10, which release 0.5.0 speaks. Its pushes and entries may be puts, deletes and copies.
 */

import { ProtocolError } from '../../errors';
import type { Codecs, MessageCodec } from './fields';
import type { AnswersMessage } from './LogMessage';
import { VERSION_9 } from './v9';

const earlier = VERSION_9.answers;

/** The `answers` message of version 7, with one more list: for each refusal, whether it is `atPairLimit`. */
const answers: MessageCodec<AnswersMessage> = {
  tag: earlier.tag,
  toWire: (message) => [
    ...earlier.toWire(message),
    message.refused.map(({ atPairLimit }) => atPairLimit === true),
  ],
  fromWire: (wire) => {
    const fields: unknown[] = Array.isArray(wire) ? wire : [];
    const message = earlier.fromWire(fields.slice(0, -1));
    const marks = fields.at(-1);
    if (
      !Array.isArray(marks) ||
      marks.length !== message.refused.length ||
      marks.some((mark) => typeof mark !== 'boolean')
    )
      throw new ProtocolError('a log message is malformed: its refusals and their marks do not match');
    const refused = message.refused.map((answer, at) =>
      marks[at] === true ? { ...answer, atPairLimit: true as const } : answer,
    );
    return { ...message, refused };
  },
};

export const VERSION_10 = { ...VERSION_9, answers } satisfies Codecs;
