/**
 * The parts of protocol version 11 for transactions. Pushes and answers have one more list, with a row for
 * each transaction.
 */
import { z } from 'zod';
import { KEY_BYTES_MAX, TRANSACTION_CONDITIONS_MAX, TRANSACTION_LOGS_MAX } from '../../client/sharedLimits';
import { ProtocolError } from '../../errors';
import { entryNumber, type MessageCodec } from './fields';
import {
  isEntryNumber,
  isWholeNumber,
  UNMET_REASONS,
  type AnswersMessage,
  type ForwardedPush,
  type ForwardInOrderMessage,
  type ForwardMessage,
  type KeyCondition,
  type PushAnswer,
} from './LogMessage';

/** Encodes the fields that only some items of a message have. */
interface RowCodec<Item> {
  /** Encodes an item's transaction fields; null if the item is not a transaction. */
  toRow(item: Item): unknown[] | null;
  /** Decodes a row to the fields that are added to its item; null if the row is malformed. */
  fromRow(row: unknown[], item: Item): Partial<Item> | null;
}

/**
 * Extends a codec by a list with one row for each transaction. Each row begins with the position of its item.
 * A message without transactions has no such list.
 */
function withRows<
  Message extends ForwardMessage | ForwardInOrderMessage | AnswersMessage,
  Item extends object,
>(
  earlier: MessageCodec<Message>,
  itemsOf: (message: Message) => readonly Item[],
  codec: RowCodec<Item>,
): MessageCodec<Message> {
  return {
    tag: earlier.tag,
    toWire: (message) => {
      const rows: unknown[][] = [];
      for (const [at, item] of itemsOf(message).entries()) {
        const row = codec.toRow(item);
        if (row !== null) rows.push([at, ...row]);
      }
      return rows.length === 0 ? earlier.toWire(message) : [...earlier.toWire(message), rows];
    },
    fromWire: (wire) => {
      const fields: unknown[] = Array.isArray(wire) ? wire : [];
      const rows = fields.at(-1);
      if (!isRows(rows)) return earlier.fromWire(wire);
      const message = earlier.fromWire(fields.slice(0, -1));
      const items = itemsOf(message);
      for (const [at, ...row] of rows) {
        const item = isWholeNumber(at) ? items[at] : undefined;
        const more = item === undefined ? null : codec.fromRow(row, item);
        if (item === undefined || more === null)
          throw new ProtocolError('a log message is malformed: a transaction has other fields');
        Object.assign(item, more);
      }
      return message;
    },
  };
}

function isRows(value: unknown): value is unknown[][] {
  return Array.isArray(value) && value.length > 0 && value.every((row) => Array.isArray(row));
}

const CONDITION_FIELDS = 3;

/**
 * The row of a forwarded transaction: the number of later payloads, these payloads, and the three fields of
 * each condition.
 */
const pushRows: RowCodec<ForwardedPush> = {
  toRow: ({ transaction }) => {
    if (transaction === undefined) return null;
    const row: unknown[] = [transaction.later.length, ...transaction.later];
    for (const { key, ofPair, logNumber } of transaction.conditions) row.push(key, ofPair, logNumber);
    return row;
  },
  fromRow: ([count, ...fields]) => {
    if (!isWholeNumber(count) || count >= TRANSACTION_LOGS_MAX || count > fields.length) return null;
    const later = fields.slice(0, count);
    if (!later.every((payload) => Buffer.isBuffer(payload))) return null;
    const conditions: KeyCondition[] = [];
    for (let at = count; at < fields.length; at += CONDITION_FIELDS) {
      const [key, ofPair, logNumber] = fields.slice(at, at + CONDITION_FIELDS);
      if (!isKey(key) || typeof ofPair !== 'boolean' || !isEntryNumber(logNumber)) return null;
      conditions.push({ key, ofPair, logNumber });
    }
    return conditions.length > TRANSACTION_CONDITIONS_MAX ? null : { transaction: { later, conditions } };
  },
};

function isKey(value: unknown): value is Buffer {
  return Buffer.isBuffer(value) && value.length > 0 && value.length <= KEY_BYTES_MAX;
}

const committedRow = z.tuple([entryNumber.min(1)]);
const refusedRow = z.tuple([entryNumber, z.enum(UNMET_REASONS)]);

/**
 * The row of the answer to a transaction: its `runIndex` if it is committed, or else the two fields of
 * `unmet`.
 */
const answerRows: RowCodec<PushAnswer> = {
  toRow: (answer) => {
    if ('committed' in answer) return answer.runIndex === undefined ? null : [answer.runIndex];
    return answer.unmet === undefined ? null : [answer.unmet.position, answer.unmet.reason];
  },
  fromRow: (row, answer) => {
    if ('committed' in answer) {
      const { data } = committedRow.safeParse(row);
      return data === undefined ? null : { runIndex: data[0] };
    }
    const { data } = refusedRow.safeParse(row);
    return data === undefined ? null : { unmet: { position: data[0], reason: data[1] } };
  },
};

export function withPushedTransactions<Message extends ForwardMessage | ForwardInOrderMessage>(
  earlier: MessageCodec<Message>,
): MessageCodec<Message> {
  return withRows(earlier, ({ pushes }) => pushes, pushRows);
}

export function withAnsweredTransactions(
  earlier: MessageCodec<AnswersMessage>,
): MessageCodec<AnswersMessage> {
  return withRows(earlier, ({ committed, refused }) => [...committed, ...refused], answerRows);
}
