/** Protocol version 8, which release 0.3.0 speaks. A released version never changes (docs/developing.md). */
import { z } from 'zod';
import { Receipts } from '../../entry/Receipts';
import { MEMBERS_LISTED_MAX } from '../../limits/config';
import type { MemberChange } from '../../api';
import { memberAddress } from '../../storage/MemberRegister';
import { entryNumber, messageCodec, bytes, number, type Codecs } from './fields';
import type {
  AskReceiptsMessage,
  ReceiptsMessage,
  NeededMessage,
  LagsMessage,
  ChangeMembersMessage,
  ChangeRefusal,
  MembersChangedMessage,
} from './LogMessage';
import { VERSION_7 } from './v7';

const ASK_RECEIPTS = 13;

const askReceipts = messageCodec({
  tag: ASK_RECEIPTS,
  schema: z.tuple([z.literal(ASK_RECEIPTS), entryNumber, entryNumber.min(1)]),
  toWire: (message: AskReceiptsMessage) => [ASK_RECEIPTS, message.term, message.from],
  fromWire: (wire) => ({ type: 'askReceipts', term: wire[1], from: wire[2] }),
});

const RECEIPTS = 14;

const receipts = messageCodec({
  tag: RECEIPTS,
  schema: z.tuple([z.literal(RECEIPTS), entryNumber, bytes.nullable()]),
  toWire: (message: ReceiptsMessage) => [RECEIPTS, message.term, message.receipts?.bytes ?? null],
  fromWire: (wire) => ({
    type: 'receipts',
    term: wire[1],
    receipts: wire[2] === null ? null : Receipts.decode(Buffer.from(wire[2])),
  }),
});

const NEEDED = 15;

const needed = messageCodec({
  tag: NEEDED,
  schema: z.tuple([z.literal(NEEDED), entryNumber, entryNumber]),
  toWire: (message: NeededMessage) => [NEEDED, message.term, message.index],
  fromWire: (wire) => ({ type: 'needed', term: wire[1], index: wire[2] }),
});

const LAGS = 10;

/** The `lags` message of version 7, with a longer list that includes learners. */
const lags = messageCodec({
  tag: LAGS,
  schema: z.tuple([z.literal(LAGS), number, z.array(entryNumber).max(MEMBERS_LISTED_MAX)]),
  toWire: (message: LagsMessage) => [LAGS, message.id, [...message.lags]],
  fromWire: (wire) => ({ type: 'lags', id: wire[1], lags: wire[2] }),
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

export const VERSION_8 = {
  ...VERSION_7,
  askReceipts,
  receipts,
  needed,
  lags,
  changeMembers,
  membersChanged,
} satisfies Codecs;
