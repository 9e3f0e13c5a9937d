/**
 * Encodes the fields that only the pushes and answers of transactions have. Each transaction gets a row,
 * which begins with the position of its item in the message.
 */

import { z } from 'zod';
import { KEY_BYTES_MAX, TRANSACTION_CONDITIONS_MAX, TRANSACTION_LOGS_MAX } from '../../shared/limits';
import { ProtocolError } from '../../shared/errors';
import { entryNumber } from './fields';
import {
  isEntryNumber,
  isWholeNumber,
  UNMET_REASONS,
  type ForwardedPush,
  type KeyCondition,
  type PushAnswer,
} from './shapes';

export type Rows = unknown[][];

/** The last field of a message. A message without transactions lacks it. */
export const rows = z
  .custom<Rows>((value) => Array.isArray(value) && value.length > 0 && value.every(Array.isArray))
  .optional();

interface RowCodec<Item> {
  /** Encodes an item's transaction fields; null if the item is not a transaction. */
  toRow(item: Item): unknown[] | null;
  /** Decodes a row to the fields that are added to its item; null if the row is malformed. */
  fromRow(row: unknown[], item: Item): Partial<Item> | null;
}

export function toRows<Item>(items: readonly Item[], codec: RowCodec<Item>): [Rows?] {
  const found: Rows = [];
  for (const [at, item] of items.entries()) {
    const row = codec.toRow(item);
    if (row !== null) found.push([at, ...row]);
  }
  return found.length === 0 ? [] : [found];
}

/** Adds the fields of each row to its item, which was just decoded. @throws ProtocolError */
export function addRows<Item extends object>(
  items: readonly Item[],
  rows: Rows | undefined,
  codec: RowCodec<Item>,
): void {
  for (const [at, ...row] of rows ?? []) {
    const item = isWholeNumber(at) ? items[at] : undefined;
    const more = item === undefined ? null : codec.fromRow(row, item);
    if (item === undefined || more === null) throw new ProtocolError('a transaction has other fields');
    Object.assign(item, more);
  }
}

const CONDITION_FIELDS = 3;

/**
 * The row of a forwarded transaction: the number of later payloads, these payloads, and the three fields of
 * each condition.
 */
export const pushRows: RowCodec<ForwardedPush> = {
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
export const answerRows: RowCodec<PushAnswer> = {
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
