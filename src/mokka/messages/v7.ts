/** Protocol version 7, which release 0.2.0 speaks. A released version never changes (docs/developing.md). */
import { z } from 'zod';
import type { Entry } from '../../entry/Entry';
import { PAYLOAD_BYTES_MAX, readSession, SESSION, SESSION_BYTES, writeSession } from '../../entry/payload';
import { HASH_BYTES, IDENTITY_BYTES, NUMBER_BYTES } from '../../entry/LogPoint';
import { decodeEntries, encodeEntries } from '../../entry/entryFrames';
import { ProtocolError } from '../../errors';
import { MEMBERS_MAX } from '../../limits/config';
import { FORWARD_PUSHES_MAX } from '../../limits/pushes';
import { APPEND_ENTRIES_MAX } from '../../limits/replication';
import { bytes, bytesOf, entryNumber, number, messageCodec, incarnation, type Codecs } from './fields';
import {
  type AppendMessage,
  type AppendedMessage,
  type ReadmitMessage,
  type CommitMessage,
  type ForwardMessage,
  isEntryNumber,
  type ForwardedPush,
  type AnswersMessage,
  isWholeNumber,
  type CommittedAnswer,
  type RefusedAnswer,
  type ConfirmMessage,
  type ConfirmedMessage,
  type AskLagsMessage,
  type LagsMessage,
  type TrimMessage,
  type TrimRefusedMessage,
} from './LogMessage';

const APPEND = 1;

const append = messageCodec({
  tag: APPEND,
  schema: z.tuple([
    z.literal(APPEND),
    entryNumber,
    number,
    entryNumber,
    entryNumber,
    bytesOf(HASH_BYTES),
    entryNumber.nullable(),
    entryNumber,
    bytes,
  ]),
  toWire: (message: AppendMessage) => [
    APPEND,
    message.term,
    message.epoch,
    message.previousIndex,
    message.previousTerm,
    message.previousHash,
    message.floorLogNumber,
    message.commitIndex,
    encodeEntries(message.entries),
  ],
  fromWire: (wire) => ({
    type: 'append',
    term: wire[1],
    epoch: wire[2],
    previousIndex: wire[3],
    previousTerm: wire[4],
    previousHash: wire[5],
    floorLogNumber: floorAt(wire[3], wire[6]),
    commitIndex: wire[7],
    entries: contiguous(decodeEntries(wire[8]), wire[3], wire[4], wire[1]),
  }),
});

/**
 * Checks and returns the floor's log number. It cannot be above the floor's index: a store could not read
 * such a floor again.
 */
function floorAt(index: number, logNumber: number | null): number | null {
  if (logNumber !== null && logNumber > index)
    throw new ProtocolError(`log ${logNumber} at position ${index}`);
  return logNumber;
}

/**
 * Checks that entries can be from a leader's log: indexes have no gap, and terms neither fall nor exceed the
 * leader's.
 */
function contiguous(
  entries: Entry[],
  previousIndex: number,
  previousTerm: number,
  leaderTerm: number,
): Entry[] {
  if (entries.length > APPEND_ENTRIES_MAX)
    throw new ProtocolError(`${entries.length} entries, more than ${APPEND_ENTRIES_MAX}`);
  let index = previousIndex;
  let term = previousTerm;
  for (const entry of entries) {
    if (entry.index !== ++index || entry.term < term || entry.term > leaderTerm)
      throw new ProtocolError(`position ${entry.index} of term ${entry.term} after term ${term}`);
    term = entry.term;
  }
  return entries;
}

const APPENDED = 2;

const appended = messageCodec({
  tag: APPENDED,
  schema: z.tuple([
    z.literal(APPENDED),
    entryNumber,
    incarnation,
    number,
    z.boolean(),
    entryNumber,
    entryNumber.nullable(),
    entryNumber,
    z.boolean(),
    z.enum(['some', 'full', 'none']),
  ]),
  toWire: (message: AppendedMessage) => [
    APPENDED,
    message.term,
    message.incarnation,
    message.epoch,
    message.success,
    message.matchIndex,
    message.divergedAt,
    message.commitIndex,
    message.voter,
    message.room,
  ],
  fromWire: (wire) => ({
    type: 'appended',
    term: wire[1],
    incarnation: wire[2],
    epoch: wire[3],
    success: wire[4],
    matchIndex: wire[5],
    divergedAt: wire[6],
    commitIndex: wire[7],
    voter: wire[8],
    room: wire[9],
  }),
});

const READMIT = 3;

const readmit = messageCodec({
  tag: READMIT,
  schema: z.tuple([z.literal(READMIT), entryNumber, incarnation, entryNumber, bytesOf(IDENTITY_BYTES)]),
  toWire: (message: ReadmitMessage) => [
    READMIT,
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

const COMMIT = 8;

const commit = messageCodec({
  tag: COMMIT,
  schema: z.tuple([z.literal(COMMIT), entryNumber, entryNumber]),
  toWire: (message: CommitMessage) => [COMMIT, message.term, message.commitIndex],
  fromWire: (wire) => ({ type: 'commit', term: wire[1], commitIndex: wire[2] }),
});

const FORWARD = 4;

const forward = messageCodec({
  tag: FORWARD,
  schema: z.tuple([z.literal(FORWARD), bytes]),
  toWire: (message: ForwardMessage) => [FORWARD, encodePushes(message.pushes)],
  fromWire: (wire) => ({ type: 'forward', pushes: decodePushes(wire[1]) }),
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

/** Encodes pushes into one buffer. */
export function encodePushes(pushes: readonly ForwardedPush[]): Buffer {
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
export function decodePushes(bytes: Buffer): ForwardedPush[] {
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
    pushes.push({ since, ifLast, ifKeyLast, payload: bytes.subarray(start, at) });
  }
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
  ]),
  toWire: (message: AnswersMessage) => [
    ANSWERS,
    message.term,
    message.commitIndex,
    encodeCommitted(message.committed),
    message.refused.map(refusedToWire),
  ],
  fromWire: (wire) => ({
    type: 'answers',
    term: wire[1],
    commitIndex: wire[2],
    committed: decodeCommitted(wire[3]),
    refused: wire[4].map(refusedFromWire),
  }),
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

/** Encodes answers to committed pushes into one buffer. */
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
function decodeCommitted(bytes: Buffer): CommittedAnswer[] {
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
    answers.push({ session: readSession(bytes, at), nonce, committed });
  }
  return answers;
}

/** The refusals that this version can encode. */
const REFUSALS = [
  'STALE_NONCE',
  'NONCE_REUSED',
  'NO_LEADER',
  'CONDITION_FAILED',
  'TRIMMED',
  'STORE_FULL',
] as const;

/** A refusal as msgpack encodes it. `lastLogNumber` is set only with CONDITION_FAILED and TRIMMED. */
type RefusedWire = [
  session: string,
  nonce: number,
  refusal: (typeof REFUSALS)[number],
  since: number | null,
  lastLogNumber: number | null,
];

function refusedToWire(answer: RefusedAnswer): RefusedWire {
  return [answer.session, answer.nonce, answer.refused, answer.since, answer.lastLogNumber];
}

function refusedFromWire([session, nonce, refused, since, lastLogNumber]: RefusedWire): RefusedAnswer {
  return { session, nonce, refused, since, lastLogNumber };
}

/** Whether an untrusted value is a refusal within the limits. */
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

const CONFIRM = 6;

const confirm = messageCodec({
  tag: CONFIRM,
  schema: z.tuple([z.literal(CONFIRM), number]),
  toWire: (message: ConfirmMessage) => [CONFIRM, message.id],
  fromWire: (wire) => ({ type: 'confirm', id: wire[1] }),
});

const CONFIRMED = 7;

const confirmed = messageCodec({
  tag: CONFIRMED,
  schema: z.tuple([z.literal(CONFIRMED), number, entryNumber.nullable()]),
  toWire: (message: ConfirmedMessage) => [CONFIRMED, message.id, message.commitIndex],
  fromWire: (wire) => ({ type: 'confirmed', id: wire[1], commitIndex: wire[2] }),
});

const ASK_LAGS = 9;

const askLags = messageCodec({
  tag: ASK_LAGS,
  schema: z.tuple([z.literal(ASK_LAGS), number]),
  toWire: (message: AskLagsMessage) => [ASK_LAGS, message.id],
  fromWire: (wire) => ({ type: 'askLags', id: wire[1] }),
});

const LAGS = 10;

const lags = messageCodec({
  tag: LAGS,
  schema: z.tuple([z.literal(LAGS), number, z.array(entryNumber).max(MEMBERS_MAX)]),
  toWire: (message: LagsMessage) => [LAGS, message.id, [...message.lags]],
  fromWire: (wire) => ({ type: 'lags', id: wire[1], lags: wire[2] }),
});

const TRIM = 11;

const trim = messageCodec({
  tag: TRIM,
  schema: z.tuple([z.literal(TRIM), number.min(1)]),
  toWire: (message: TrimMessage) => [TRIM, message.logNumber],
  fromWire: (wire) => ({ type: 'trim', logNumber: wire[1] }),
});

const TRIM_REFUSED = 12;

const trimRefused = messageCodec({
  tag: TRIM_REFUSED,
  schema: z.tuple([z.literal(TRIM_REFUSED), number]),
  toWire: (message: TrimRefusedMessage) => [TRIM_REFUSED, message.logNumber],
  fromWire: (wire) => ({ type: 'trimRefused', logNumber: wire[1] }),
});

export const VERSION_7 = {
  append,
  appended,
  readmit,
  commit,
  forward,
  answers,
  confirm,
  confirmed,
  askLags,
  lags,
  trim,
  trimRefused,
} satisfies Codecs;
