/**
 * Protocol version 11, which release 0.6.0 speaks. A forwarded push has a serial number, and the answer
 * repeats it. A follower reports the space on its disk, and a leader reports when the copies of a trim do not
 * fit. A read is confirmed without heartbeats. A follower reports the keys and prefixes of its readers. A
 * push may be a transaction. A follower forwards renewals.
 */
import { z } from 'zod';
import { ProtocolError } from '../../errors';
import { READERS_MAX } from '../../limits';
import {
  bytes,
  entryNumber,
  incarnation,
  messageCodec,
  number,
  type Codecs,
  type MessageCodec,
} from './fields';
import {
  FILTER_HASH_BYTES,
  isWholeNumber,
  type AnswersMessage,
  type AppendedMessage,
  type AskTermMessage,
  type ConfirmMessage,
  type FiltersMessage,
  type ForwardInOrderMessage,
  type ForwardMessage,
  type InTermMessage,
  type OfCall,
  type TrimFailedMessage,
} from './LogMessage';
import { VERSION_10 } from './v10';
import { renew, renewed } from './v11Renewals';
import { withAnsweredTransactions, withPushedTransactions } from './v11Transactions';

/**
 * The serial in the answer to a push that came over a link of an earlier version. No call has this serial.
 */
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

const forward = withPushedTransactions(withSerials(VERSION_10.forward, ({ pushes }) => pushes));
const forwardInOrder = withPushedTransactions(withSerials(VERSION_10.forwardInOrder, ({ pushes }) => pushes));
const answers = withAnsweredTransactions(
  withSerials(VERSION_10.answers, ({ committed, refused }) => [...committed, ...refused]),
);

const spaceSchema = z.tuple([number, number, z.boolean()]);

/** The `appended` message of version 7. If it has a `space`, one more list holds the three fields of that. */
const appended: MessageCodec<AppendedMessage> = {
  tag: VERSION_10.appended.tag,
  toWire: (message) => {
    const { space } = message;
    const fields = VERSION_10.appended.toWire(message);
    return space === undefined ? fields : [...fields, [space.freeBytes, space.keptBytes, space.isFreeing]];
  },
  fromWire: (wire) => {
    const fields: unknown[] = Array.isArray(wire) ? wire : [];
    if (!Array.isArray(fields.at(-1))) return VERSION_10.appended.fromWire(wire);
    const { data } = spaceSchema.safeParse(fields.at(-1));
    if (data === undefined) throw new ProtocolError('a log message is malformed: its space has other fields');
    const [freeBytes, keptBytes, isFreeing] = data;
    return {
      ...VERSION_10.appended.fromWire(fields.slice(0, -1)),
      space: { freeBytes, keptBytes, isFreeing },
    };
  },
};

const TRIM_FAILED = 20;

const trimFailed = messageCodec({
  tag: TRIM_FAILED,
  schema: z.tuple([z.literal(TRIM_FAILED), number, number, number]),
  toWire: (message: TrimFailedMessage) => [
    TRIM_FAILED,
    message.logNumber,
    message.floor,
    message.missingBytes,
  ],
  fromWire: (wire) => ({ type: 'trimFailed', logNumber: wire[1], floor: wire[2], missingBytes: wire[3] }),
});

const CONFIRM = VERSION_10.confirm.tag;

/** The `confirm` message of version 7, with one more field: the follower's term or null. */
const confirm = messageCodec({
  tag: CONFIRM,
  schema: z.tuple([z.literal(CONFIRM), number, entryNumber.nullable()]),
  toWire: (message: ConfirmMessage) => [CONFIRM, message.id, message.votesInTerm ?? null],
  fromWire: (wire) => ({ type: 'confirm', id: wire[1], votesInTerm: wire[2] ?? undefined }),
});

const ASK_TERM = 21;

const askTerm = messageCodec({
  tag: ASK_TERM,
  schema: z.tuple([z.literal(ASK_TERM), entryNumber, number]),
  toWire: (message: AskTermMessage) => [ASK_TERM, message.term, message.round],
  fromWire: (wire) => ({ type: 'askTerm', term: wire[1], round: wire[2] }),
});

const IN_TERM = 22;

const inTerm = messageCodec({
  tag: IN_TERM,
  schema: z.tuple([z.literal(IN_TERM), entryNumber, number, incarnation, z.boolean()]),
  toWire: (message: InTermMessage) => [
    IN_TERM,
    message.term,
    message.round,
    message.incarnation,
    message.voter,
  ],
  fromWire: (wire) => ({
    type: 'inTerm',
    term: wire[1],
    round: wire[2],
    incarnation: wire[3],
    voter: wire[4],
  }),
});

const FILTERS = 23;

const filterHashes = bytes.refine(
  ({ length }) => length % FILTER_HASH_BYTES === 0 && length <= FILTER_HASH_BYTES * READERS_MAX,
);

const filters = messageCodec({
  tag: FILTERS,
  schema: z.tuple([z.literal(FILTERS), filterHashes]),
  toWire: (message: FiltersMessage) => [FILTERS, message.hashes],
  fromWire: (wire) => ({ type: 'filters', hashes: wire[1] }),
});

export const VERSION_11 = {
  ...VERSION_10,
  forward,
  forwardInOrder,
  answers,
  appended,
  trimFailed,
  confirm,
  askTerm,
  inTerm,
  filters,
  renew,
  renewed,
} satisfies Codecs;
