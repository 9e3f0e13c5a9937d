/**
 * The codecs of a follower's requests to its leader, and of the responses.
 * Released bytes never change (docs/developing.md).
 */

import { z } from 'zod';
import { bytes, entryNumber, incarnation, messageCodec, number } from './fields';
import type { MemberChange } from '../../api';
import { KEY_BYTES_MAX, RENEWED_PAIRS_MAX } from '../../shared/limits';
import { MEMBERS_LISTED_MAX } from '../../limits/config';
import { memberAddress } from '../../storage/MemberRegister';
import type {
  AskLagsMessage,
  AskTermMessage,
  ChangeMembersMessage,
  ChangeRefusal,
  ConfirmedMessage,
  ConfirmMessage,
  InTermMessage,
  LagsMessage,
  MembersChangedMessage,
  RenewedMessage,
  RenewMessage,
  TrimFailedMessage,
  TrimMessage,
  TrimRefusedMessage,
} from './LogMessage';

const CONFIRM = 6;

const confirm = messageCodec({
  tag: CONFIRM,
  schema: z.tuple([z.literal(CONFIRM), number, entryNumber.nullable()]),
  toWire: (message: ConfirmMessage) => [CONFIRM, message.id, message.votesInTerm ?? null],
  fromWire: (wire) => ({ type: 'confirm', id: wire[1], votesInTerm: wire[2] ?? undefined }),
});

const CONFIRMED = 7;

const confirmed = messageCodec({
  tag: CONFIRMED,
  schema: z.tuple([z.literal(CONFIRMED), number, entryNumber.nullable()]),
  toWire: (message: ConfirmedMessage) => [CONFIRMED, message.id, message.commitIndex],
  fromWire: (wire) => ({ type: 'confirmed', id: wire[1], commitIndex: wire[2] }),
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

const RENEW = 24;

const key = bytes.refine(({ length }) => length > 0 && length <= KEY_BYTES_MAX);
const pairs = z.array(z.tuple([key, entryNumber])).max(RENEWED_PAIRS_MAX);

const renew = messageCodec({
  tag: RENEW,
  schema: z.tuple([z.literal(RENEW), number, entryNumber.nullable(), pairs]),
  toWire: (message: RenewMessage) => [
    RENEW,
    message.id,
    message.votesInTerm ?? null,
    message.pairs.map((pair): [Buffer, number] => [pair.key, pair.logNumber]),
  ],
  fromWire: (wire) => ({
    type: 'renew',
    id: wire[1],
    votesInTerm: wire[2] ?? undefined,
    pairs: wire[3].map((pair) => ({ key: pair[0], logNumber: pair[1] })),
  }),
});

const RENEWED = 25;

const results = z.array(z.enum(['renewed', 'changed', 'unrenewable'])).max(RENEWED_PAIRS_MAX);

const renewed = messageCodec({
  tag: RENEWED,
  schema: z.tuple([z.literal(RENEWED), number, results.nullable()]),
  toWire: (message: RenewedMessage) => [RENEWED, message.id, message.results],
  fromWire: (wire) => ({ type: 'renewed', id: wire[1], results: wire[2] }),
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
  schema: z.tuple([z.literal(LAGS), number, z.array(entryNumber).max(MEMBERS_LISTED_MAX)]),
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

const CHANGE_MEMBERS = 16;

/**
 * An encoded change of members: a member's number and an address (UTF-8), each null if the change has none.
 * Both are null in a request that changes nothing.
 */
type ChangeWire = readonly [number | null, Buffer | null];

const changeMembers = messageCodec({
  tag: CHANGE_MEMBERS,
  schema: z.tuple([z.literal(CHANGE_MEMBERS), number, number.nullable(), bytes.nullable()]),
  toWire: (message: ChangeMembersMessage) => [CHANGE_MEMBERS, message.id, ...changeToWire(message.change)],
  fromWire: ([, id, node, address]) => ({
    type: 'changeMembers',
    id,
    change: changeFromWire([node, address]),
  }),
});

function changeToWire(change: MemberChange | null): [...ChangeWire] {
  if (change === null) return [null, null];
  if (change.type === 'add') return [null, Buffer.from(change.address)];
  return [change.node, change.type === 'remove' ? null : Buffer.from(change.address)];
}

function changeFromWire([node, text]: ChangeWire): MemberChange | null {
  if (text !== null) {
    const address = memberAddress.parse(text.toString());
    return node === null ? { type: 'add', address } : { type: 'replace', node, address };
  }
  return node === null ? null : { type: 'remove', node };
}

const MEMBERS_CHANGED = 17;

/** An encoded refusal of a change: its code, and its message in UTF-8. */
type RefusalWire = [ChangeRefusal['code'], Buffer];
const refusalWire: z.ZodType<RefusalWire> = z.tuple([z.enum(['CHANGE_REFUSED', 'NOT_FOUND']), bytes]);

const membersChanged = messageCodec({
  tag: MEMBERS_CHANGED,
  schema: z.tuple([z.literal(MEMBERS_CHANGED), number, number, refusalWire.nullable()]),
  toWire: ({ id, version, refusal }: MembersChangedMessage) => [
    MEMBERS_CHANGED,
    id,
    version,
    refusal && refusalToWire(refusal),
  ],
  fromWire: ([, id, version, refusal]) => ({
    type: 'membersChanged',
    id,
    version,
    refusal: refusal && refusalFromWire(refusal),
  }),
});

function refusalToWire({ code, message }: ChangeRefusal): RefusalWire {
  return [code, Buffer.from(message)];
}

function refusalFromWire([code, message]: RefusalWire): ChangeRefusal {
  return { code, message: message.toString() };
}

export const REQUEST_CODECS = {
  confirm,
  confirmed,
  askTerm,
  inTerm,
  renew,
  renewed,
  askLags,
  lags,
  trim,
  trimRefused,
  trimFailed,
  changeMembers,
  membersChanged,
};
