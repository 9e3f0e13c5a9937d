import { z } from 'zod';
import { ProtocolError, toError } from '../../errors';
import { describeIssues } from './describeIssues';
import type { LogMessage } from './LogMessage';

/** The form of one message on the wire: a msgpack array that starts with the message's tag. */
export interface MessageForm<Message extends LogMessage> {
  /** No two messages of a protocol version have the same. */
  readonly tag: number;
  readonly toWire: (message: Message) => readonly unknown[];
  /**
   * Checks an array that starts with the tag, and makes the message of it.
   *
   * @throws ProtocolError when it is no message within the limits.
   */
  readonly fromWire: (wire: unknown) => Message;
}

interface Definition<Message extends LogMessage, Wire extends readonly [number, ...unknown[]]> {
  readonly tag: Wire[0];
  readonly schema: z.ZodType<Wire>;
  readonly toWire: (message: Message) => Wire;
  /** May throw an error that says what is wrong. */
  readonly fromWire: (wire: Wire) => NoInfer<Message>;
}

export function messageForm<Message extends LogMessage, Wire extends readonly [number, ...unknown[]]>(
  definition: Definition<Message, Wire>,
): MessageForm<Message> {
  const { tag, schema, toWire, fromWire } = definition;
  // Compiled at the first use, so that a start does not wait for it.
  let compiled: typeof schema | undefined;
  return {
    tag,
    toWire,
    fromWire: (wire) => {
      const parsed = (compiled ??= z.compile(schema)).safeParse(wire);
      if (!parsed.success)
        throw new ProtocolError(`a log message is malformed: ${describeIssues(parsed.error)}`);
      try {
        return fromWire(parsed.data);
      } catch (thrown) {
        throw new ProtocolError(`a log message is malformed: ${toError(thrown).message}`, { cause: thrown });
      }
    },
  };
}
