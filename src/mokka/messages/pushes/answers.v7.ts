import { z } from 'zod';
import { readSession, SESSION, SESSION_BYTES, writeSession } from '../../../entry/Entry';
import { HASH_BYTES, NUMBER_BYTES } from '../../../entry/LogPoint';
import { ProtocolError } from '../../../errors';
import { FORWARD_PUSHES_MAX } from '../../../limits';
import { bytes, entryNumber } from '../fields';
import type { AnswersMessage } from '../LogMessage';
import { messageForm } from '../MessageForm';
import { isEntryNumber, isWholeNumber, type CommittedAnswer, type RefusedAnswer } from '../pushes';

const TAG = 5;

export const answersV7 = messageForm({
  tag: TAG,
  schema: z.tuple([
    z.literal(TAG),
    entryNumber,
    entryNumber,
    bytes,
    z.custom<RefusedWire[]>(
      (value) => Array.isArray(value) && value.length <= FORWARD_PUSHES_MAX && value.every(isRefusedWire),
    ),
  ]),
  toWire: (message: AnswersMessage) => [
    TAG,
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
 * Layout of an answer to a committed push: session, nonce (a double), then log number, term, createdAt and hash of its
 * entry.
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

/** The refusals that this form can hold. */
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
