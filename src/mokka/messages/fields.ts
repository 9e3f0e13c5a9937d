/**
 * The parts that codecs of messages are made of. Released versions use these schemas, so never change one:
 * add another.
 */
import { z } from 'zod';
import { ENTRY_NUMBER_MAX } from '../../entry/Entry';
import { ProtocolError, toError } from '../../shared/errors';

/** The schema of a safe integer from 0. That is enough for numbers that the receiver only compares. */
export const number = z.int().min(0);

/**
 * A term, index or log number. It must fit into an entry, because the receiver may write this number, or a
 * higher one, into its own entries.
 */
export const entryNumber = number.max(ENTRY_NUMBER_MAX);

export const bytes = z.custom<Buffer>((value) => Buffer.isBuffer(value));

export const bytesOf = (length: number): z.ZodType<Buffer> =>
  z.custom<Buffer>((value) => Buffer.isBuffer(value) && value.length === length);

/**
 * The random id of one process of a node, 16 hex digits. It separates the messages of this process from those
 * of earlier ones.
 */
export const incarnation = z.string().regex(/^[0-9a-f]{16}$/);

/** Encodes and decodes one message. On the wire it is a msgpack array that starts with the message's tag. */
export interface MessageCodec<Message> {
  /** The number that identifies the type of message on the wire. It is unique within a protocol version. */
  readonly tag: number;
  readonly toWire: (message: Message) => readonly unknown[];
  /**
   * Checks an array that starts with the tag, and makes the message of it.
   *
   * @throws ProtocolError when it is no message within the limits.
   */
  readonly fromWire: (wire: unknown) => Message;
}

interface Definition<Message, Wire extends readonly [number, ...unknown[]]> {
  readonly tag: Wire[0];
  readonly schema: z.ZodType<Wire>;
  readonly toWire: (message: Message) => Readonly<NoInfer<Wire>>;
  /**
   * Makes the message of an array that has passed the schema. It may throw an error that says what else is
   * wrong.
   */
  readonly fromWire: (wire: Wire) => NoInfer<Message>;
}

/** A codec whose conversions are written out. Those of an append are, since V8 runs them faster. */
export function messageCodec<
  Message extends { readonly type: string },
  Wire extends readonly [number, ...unknown[]],
>(definition: Definition<Message, Wire>): MessageCodec<Message> {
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

/** A field whose value has another form on the wire. */
interface Converted<Value> {
  readonly schema: z.ZodType;
  toWire(value: Value): unknown;
  /** Gets what has passed the schema. It may throw an error that says what else is wrong. */
  fromWire(wire: unknown): Value;
}

export function converted<Value, Wire>(
  schema: z.ZodType<Wire>,
  toWire: (value: Value) => NoInfer<Wire>,
  fromWire: (wire: Wire) => NoInfer<Value>,
): Converted<Value> {
  return { schema, toWire, fromWire };
}

type Field = z.ZodType | Converted<unknown>;

type FlatWire = [tag: number, ...fields: unknown[]];

type FlatMessage<Type, Fields> = { readonly type: Type } & {
  readonly [Name in keyof Fields]: Fields[Name] extends Converted<infer Value>
    ? Value
    : z.output<Fields[Name]>;
};

/** The codec of a message whose fields follow the tag in the order in which they are given here. */
export function flatCodec<Type extends string, Fields extends Record<string, Field>>(
  type: Type,
  tag: number,
  fields: Fields,
): MessageCodec<FlatMessage<Type, Fields>> {
  const list = Object.entries(fields).map(([name, field], before) => ({
    name,
    at: 1 + before,
    ...('toWire' in field ? field : converted(field, same, same)),
  }));
  return messageCodec({
    tag,
    schema: z.tuple([z.literal(tag), ...list.map(({ schema }) => schema)]) as unknown as z.ZodType<FlatWire>,
    toWire: (message: FlatMessage<Type, Fields>) => {
      const wire: FlatWire = [tag];
      for (const field of list) wire.push(field.toWire(message[field.name]));
      return wire;
    },
    fromWire: (wire) => {
      const message: Record<string, unknown> = { type };
      for (const field of list) message[field.name] = field.fromWire(wire[field.at]);
      return message as FlatMessage<Type, Fields>;
    },
  });
}

const same = (value: unknown): unknown => value;

/** Describes on one line what is wrong with a message. The text contains no values from the message. */
export function describeIssues(error: z.ZodError): string {
  return z.prettifyError(error).replaceAll(/\s+/g, ' ');
}
