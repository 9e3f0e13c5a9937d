/**
 * The codecs of a follower's requests to its leader, and of the responses.
 * Released bytes never change (docs/developing.md).
 */

import { z } from 'zod';
import { bytes, entryNumber, incarnation, messageCodec, number, converted, flatCodec } from './fields';
import type { MemberChange } from '../../api';
import { KEY_BYTES_MAX, RENEWED_PAIRS_MAX } from '../../shared/limits';
import { MEMBERS_LISTED_MAX } from '../../limits/config';
import { memberAddress } from '../../storage/MemberRegister';
import { type ChangeMembersMessage, type ChangeRefusal, type RenewedPair, FILTER_HASH_BYTES } from './shapes';
import { decodeEntries, encodeEntries } from '../../entry/entryFrames';
import { decodeOrder, encodeOrder } from '../../entry/order';
import { READERS_MAX } from '../../limits/reads';

/**
 * The follower's term, unless it has lost its disk. With it, a request counts towards the quorum that
 * confirms the leader.
 */
const votesInTerm = converted(
  entryNumber.nullable(),
  (term: number | undefined) => term ?? null,
  (wire) => wire ?? undefined,
);

const key = bytes.refine(({ length }) => length > 0 && length <= KEY_BYTES_MAX);

const renewedPairs = converted(
  z.array(z.tuple([key, entryNumber])).max(RENEWED_PAIRS_MAX),
  (pairs: readonly RenewedPair[]) => pairs.map((pair): [Buffer, number] => [pair.key, pair.logNumber]),
  (wire) => wire.map((pair) => ({ key: pair[0], logNumber: pair[1] })),
);

const renewalResults = z.array(z.enum(['renewed', 'changed', 'unrenewable'])).max(RENEWED_PAIRS_MAX);

/** An encoded refusal of a change: its code, and its message in UTF-8. */
type RefusalWire = [ChangeRefusal['code'], Buffer];

const refusal = converted<ChangeRefusal | null, RefusalWire | null>(
  z.tuple([z.enum(['CHANGE_REFUSED', 'NOT_FOUND']), bytes]).nullable(),
  (given) => given && [given.code, Buffer.from(given.message)],
  (wire) => wire && { code: wire[0], message: wire[1].toString() },
);

const json = converted(
  bytes,
  (content: object | null) => Buffer.from(JSON.stringify(content)),
  (wire) => {
    const content: unknown = JSON.parse(wire.toString());
    if (typeof content !== 'object') throw new Error('its content is no object');
    return content;
  },
);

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
  fromWire: ([, id, node, address]): ChangeMembersMessage => ({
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

export const REQUEST_CODECS = {
  /**
   * A follower asks for the leader's commitIndex, before it reports that an entry does not exist (Raft
   * dissertation, 6.4).
   */
  confirm: flatCodec('confirm', 6, { id: number, votesInTerm }),

  /**
   * The leader's commitIndex at the time of the request, if a quorum has confirmed since then that it leads;
   * else null.
   */
  confirmed: flatCodec('confirmed', 7, { id: number, commitIndex: entryNumber.nullable() }),

  /**
   * A leader asks whether a follower is still in its term, for reads. These rounds and those of heartbeats
   * share one counter.
   */
  askTerm: flatCodec('askTerm', 21, { term: entryNumber, round: number }),

  /**
   * The response to `askTerm`. A follower in another term sends none. `voter` is false from the loss of its
   * disk until its readmission.
   */
  inTerm: flatCodec('inTerm', 22, { term: entryNumber, round: number, incarnation, voter: z.boolean() }),

  /** All readers of this follower have a key or a prefix. It wants matching entries at once. */
  filters: flatCodec('filters', 23, {
    /** One hash for each key or prefix, as `requests/filterHashes` encodes them. */
    hashes: bytes.refine(
      ({ length }) => length % FILTER_HASH_BYTES === 0 && length <= FILTER_HASH_BYTES * READERS_MAX,
    ),
  }),

  /** A user of a follower renews pairs. */
  renew: flatCodec('renew', 24, { id: number, votesInTerm, pairs: renewedPairs }),

  /**
   * One result for each pair, sent after a quorum has confirmed the leader. null if the node does not lead,
   * or does not know the pairs yet.
   */
  renewed: flatCodec('renewed', 25, { id: number, results: renewalResults.nullable() }),

  /** A follower asks how many entries each member lacks, for `status`. */
  askLags: flatCodec('askLags', 9, { id: number }),

  /** The response to `askLags`, in the order of the members' public keys. */
  lags: flatCodec('lags', 10, { id: number, lags: z.array(entryNumber).max(MEMBERS_LISTED_MAX).readonly() }),

  /**
   * A user of a follower asks to trim the logs up to this one. On success there is no message: the trim is an
   * entry in the log.
   */
  trim: flatCodec('trim', 11, { logNumber: number.min(1) }),

  /** The response to `trim` if the leader has no log with that number. */
  trimRefused: flatCodec('trimRefused', 12, { logNumber: number }),

  /**
   * The leader has cancelled the rest of a trim after the log `floor`, because the disks of a quorum have no
   * space for `missingBytes` of its copies of pairs.
   */
  trimFailed: flatCodec('trimFailed', 20, { logNumber: number, floor: number, missingBytes: number }),

  changeMembers,

  /** The response to `changeMembers`. Unless it is refused, a majority has saved the change in `version`. */
  membersChanged: flatCodec('membersChanged', 17, { id: number, version: number, refusal }),
};

/** The requests of consumers, and orders to erase. */
export const CALL_CODECS = {
  /** A follower passes a request on to its leader's consumers. null: nobody waits for this call any more. */
  call: flatCodec('call', 26, { id: number, request: json }),

  called: flatCodec('called', 27, {
    id: number,
    /** null if the node does not lead, or its consumer has begun anew. The follower then calls again. */
    content: json,
    entries: converted(bytes, encodeEntries, decodeEntries),
  }),

  /** A user of a follower asks to erase values. There is no response: the order is an entry in the log. */
  erase: flatCodec('erase', 28, {
    /** The follower's commitIndex. It will see any later equal order, so the leader appends no second one. */
    after: number,
    order: converted(bytes, encodeOrder, decodeOrder),
  }),
};
