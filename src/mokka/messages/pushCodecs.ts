/**
 * The codecs of forwarded pushes and their answers. Each message ends with a list of the serials of its
 * items, and then with the rows of its transactions, if it has any. Released bytes never change
 * (docs/developing.md).
 */

import { z } from 'zod';
import { bytes, entryNumber, messageCodec, number } from './fields';
import { HASH_BYTES, NUMBER_BYTES } from '../../entry/LogPoint';
import { PAYLOAD_BYTES_MAX, readSession, SESSION, SESSION_BYTES, writeSession } from '../../entry/payload';
import { ProtocolError } from '../../shared/errors';
import { FORWARD_PUSHES_MAX } from '../../limits/pushes';
import {
  isEntryNumber,
  isWholeNumber,
  type AnswersMessage,
  type CommittedAnswer,
  type ForwardedPush,
  type ForwardInOrderMessage,
  type ForwardMessage,
  type OfCall,
  type RefusedAnswer,
  type Refusal,
  REFUSALS,
} from './shapes';
import { addRows, answerRows, pushRows, rows, toRows, type Rows } from './transactionRows';

const serials = z.custom<number[]>((value) => Array.isArray(value) && value.every(isWholeNumber));

function serialsOf(items: readonly OfCall[]): number[] {
  return items.map(({ serial }) => serial);
}

/** The value for an item, from a list that has one for each item. @throws ProtocolError */
function valueAt<Value>(list: readonly Value[], at: number): Value {
  const value = list[at];
  if (value === undefined) throw new ProtocolError('it has more items than serials or marks');
  return value;
}

const FORWARD = 4;

const forward = messageCodec({
  tag: FORWARD,
  schema: z.tuple([z.literal(FORWARD), bytes, serials, rows]),
  toWire: ({ pushes }: ForwardMessage) => [
    FORWARD,
    encodePushes(pushes),
    serialsOf(pushes),
    ...toRows(pushes, pushRows),
  ],
  fromWire: (wire): ForwardMessage => ({ type: 'forward', pushes: decodePushes(wire[1], wire[2], wire[3]) }),
});

const FORWARD_IN_ORDER = 18;

const forwardInOrder = messageCodec({
  tag: FORWARD_IN_ORDER,
  schema: z.tuple([z.literal(FORWARD_IN_ORDER), number, number, number, bytes, serials, rows]),
  toWire: ({ first, pushes }: ForwardInOrderMessage) => [
    FORWARD_IN_ORDER,
    first.sequence,
    first.position,
    first.committed,
    encodePushes(pushes),
    serialsOf(pushes),
    ...toRows(pushes, pushRows),
  ],
  fromWire: (wire): ForwardInOrderMessage => ({
    type: 'forwardInOrder',
    first: { sequence: wire[1], position: wire[2], committed: wire[3] },
    pushes: decodePushes(wire[4], wire[5], wire[6]),
  }),
});

/**
 * Layout of a forwarded push: `since`, `ifLast` and `ifKeyLast` (doubles, NONE for null), length of the
 * payload, payload.
 */
const NONE = -1;
const IF_LAST_AT = 8;
const IF_KEY_LAST_AT = IF_LAST_AT + 8;
const LENGTH_AT = IF_KEY_LAST_AT + 8;
const PAYLOAD_AT = LENGTH_AT + 4;

function encodePushes(pushes: readonly ForwardedPush[]): Buffer {
  let length = 0;
  for (const { payload } of pushes) length += PAYLOAD_AT + payload.length;
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const { since, ifLast, ifKeyLast, payload } of pushes) {
    bytes.writeDoubleBE(since ?? NONE, at);
    bytes.writeDoubleBE(ifLast ?? NONE, at + IF_LAST_AT);
    bytes.writeDoubleBE(ifKeyLast ?? NONE, at + IF_KEY_LAST_AT);
    bytes.writeUInt32BE(payload.length, at + LENGTH_AT);
    bytes.set(payload, at + PAYLOAD_AT);
    at += PAYLOAD_AT + payload.length;
  }
  return bytes;
}

/** Decodes the result of {@link encodePushes}. The payloads are views of `bytes`. @throws ProtocolError */
function decodePushes(bytes: Buffer, serials: readonly number[], rows: Rows | undefined): ForwardedPush[] {
  const pushes: ForwardedPush[] = [];
  let at = 0;
  while (at < bytes.length) {
    if (pushes.length === FORWARD_PUSHES_MAX)
      throw new ProtocolError(`more than ${FORWARD_PUSHES_MAX} pushes in one message`);
    const start = at + PAYLOAD_AT;
    if (start > bytes.length) throw new ProtocolError('a forwarded push is cut short');
    const since = readNumberOrNone(bytes, at);
    const ifLast = readNumberOrNone(bytes, at + IF_LAST_AT);
    const ifKeyLast = readNumberOrNone(bytes, at + IF_KEY_LAST_AT);
    const length = bytes.readUInt32BE(at + LENGTH_AT);
    at = start + length;
    if (at > bytes.length || length > PAYLOAD_BYTES_MAX)
      throw new ProtocolError(`a forwarded push of ${length} bytes is cut short or too long`);
    const serial = valueAt(serials, pushes.length);
    pushes.push({ serial, since, ifLast, ifKeyLast, payload: bytes.subarray(start, at) });
  }
  if (serials.length > pushes.length) throw new ProtocolError('it has more serials than pushes');
  addRows(pushes, rows, pushRows);
  return pushes;
}

function readNumberOrNone(bytes: Buffer, at: number): number | null {
  const number = bytes.readDoubleBE(at);
  if (number === NONE) return null;
  if (!isEntryNumber(number)) throw new ProtocolError('a forwarded push names no position');
  return number;
}

const ANSWERS = 5;

const answers = messageCodec({
  tag: ANSWERS,
  schema: z.tuple([
    z.literal(ANSWERS),
    entryNumber,
    entryNumber,
    bytes,
    z.custom<RefusedWire[]>(
      (value) => Array.isArray(value) && value.length <= FORWARD_PUSHES_MAX && value.every(isRefusedWire),
    ),
    // For each refusal: whether it is `atPairLimit`.
    z.array(z.boolean()),
    serials,
    rows,
  ]),
  toWire: ({ term, commitIndex, committed, refused }: AnswersMessage) => {
    const all = [...committed, ...refused];
    return [
      ANSWERS,
      term,
      commitIndex,
      encodeCommitted(committed),
      refused.map(refusedToWire),
      refused.map(({ atPairLimit }) => atPairLimit === true),
      serialsOf(all),
      ...toRows(all, answerRows),
    ];
  },
  fromWire: ([, term, commitIndex, committedBytes, refusals, marks, serials, rows]): AnswersMessage => {
    const committed = decodeCommitted(committedBytes, serials);
    const refused = refusals.map((refusal, at) =>
      refusedFromWire(refusal, valueAt(serials, committed.length + at), valueAt(marks, at)),
    );
    if (marks.length > refused.length || serials.length > committed.length + refused.length)
      throw new ProtocolError('it has more serials or marks than answers');
    addRows([...committed, ...refused], rows, answerRows);
    return { type: 'answers', term, commitIndex, committed, refused };
  },
});

/**
 * Layout of an answer to a committed push: session, nonce (a double), then log number, term, createdAt and
 * hash of its entry.
 */
const NONCE_AT = SESSION_BYTES;
const LOG_NUMBER_AT = NONCE_AT + 8;
const TERM_AT = LOG_NUMBER_AT + NUMBER_BYTES;
const CREATED_AT_AT = TERM_AT + NUMBER_BYTES;
const HASH_AT = CREATED_AT_AT + NUMBER_BYTES;
const COMMITTED_BYTES = HASH_AT + HASH_BYTES;

function encodeCommitted(answers: readonly CommittedAnswer[]): Buffer {
  const bytes = Buffer.allocUnsafe(answers.length * COMMITTED_BYTES);
  let at = 0;
  for (const { session, nonce, committed } of answers) {
    writeSession(session, bytes, at);
    bytes.writeDoubleBE(nonce, at + NONCE_AT);
    bytes.writeUIntBE(committed.logNumber, at + LOG_NUMBER_AT, NUMBER_BYTES);
    bytes.writeUIntBE(committed.term, at + TERM_AT, NUMBER_BYTES);
    bytes.writeUIntBE(committed.createdAt, at + CREATED_AT_AT, NUMBER_BYTES);
    bytes.set(committed.hash, at + HASH_AT);
    at += COMMITTED_BYTES;
  }
  return bytes;
}

/** Decodes the result of {@link encodeCommitted}. The hashes are views of `bytes`. @throws ProtocolError */
function decodeCommitted(bytes: Buffer, serials: readonly number[]): CommittedAnswer[] {
  const count = bytes.length / COMMITTED_BYTES;
  if (!Number.isInteger(count)) throw new ProtocolError('an answer to a push is cut short');
  if (count > FORWARD_PUSHES_MAX)
    throw new ProtocolError(`more than ${FORWARD_PUSHES_MAX} pushes in one message`);
  const answers: CommittedAnswer[] = [];
  for (let at = 0; at < bytes.length; at += COMMITTED_BYTES) {
    const nonce = bytes.readDoubleBE(at + NONCE_AT);
    if (!isWholeNumber(nonce)) throw new ProtocolError('an answer to a push of no nonce');
    const committed = {
      logNumber: bytes.readUIntBE(at + LOG_NUMBER_AT, NUMBER_BYTES),
      term: bytes.readUIntBE(at + TERM_AT, NUMBER_BYTES),
      createdAt: bytes.readUIntBE(at + CREATED_AT_AT, NUMBER_BYTES),
      hash: bytes.subarray(at + HASH_AT, at + COMMITTED_BYTES),
    };
    const serial = valueAt(serials, answers.length);
    answers.push({ session: readSession(bytes, at), nonce, serial, committed });
  }
  return answers;
}

/** A refusal as msgpack encodes it. `lastLogNumber` is set only with CONDITION_FAILED and TRIMMED. */
type RefusedWire = [
  session: string,
  nonce: number,
  refusal: Refusal,
  since: number | null,
  lastLogNumber: number | null,
];

function refusedToWire(answer: RefusedAnswer): RefusedWire {
  return [answer.session, answer.nonce, answer.refused, answer.since, answer.lastLogNumber];
}

function refusedFromWire(
  [session, nonce, refused, since, lastLogNumber]: RefusedWire,
  serial: number,
  atPairLimit: boolean,
): RefusedAnswer {
  const answer = { session, nonce, serial, refused, since, lastLogNumber };
  return atPairLimit ? { ...answer, atPairLimit } : answer;
}

function isRefusedWire(value: unknown): value is RefusedWire {
  if (!Array.isArray(value) || value.length !== 5) return false;
  const [session, nonce, refusal, since, lastLogNumber] = value as unknown[];
  return (
    typeof session === 'string' &&
    SESSION.test(session) &&
    isWholeNumber(nonce) &&
    REFUSALS.some((known) => known === refusal) &&
    (since === null || isEntryNumber(since)) &&
    (refusal === 'CONDITION_FAILED' || refusal === 'TRIMMED'
      ? isEntryNumber(lastLogNumber)
      : lastLogNumber === null)
  );
}

export const PUSH_CODECS = { forward, forwardInOrder, answers };
