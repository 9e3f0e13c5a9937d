/** The codecs of the messages that replicate the log. Released bytes never change (docs/developing.md). */

import { z } from 'zod';
import {
  bytes,
  bytesOf,
  entryNumber,
  incarnation,
  messageCodec,
  number,
  converted,
  flatCodec,
} from './fields';
import type { Entry } from '../../entry/Entry';
import { decodeEntries, encodeEntries } from '../../entry/entryFrames';
import { HASH_BYTES, IDENTITY_BYTES } from '../../entry/LogPoint';
import { Receipts } from '../../entry/Receipts';
import { ProtocolError } from '../../shared/errors';
import { APPEND_ENTRIES_MAX } from '../../limits/replication';
import type { Space } from '../../storage/LogStore';
import type { AppendedMessage, AppendMessage } from './shapes';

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
  fromWire: (wire): AppendMessage => ({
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
    z.tuple([number, number, z.boolean()]).optional(),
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
    ...spaceToWire(message.space),
  ],
  fromWire: (wire): AppendedMessage => ({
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
    space: wire[10] && { freeBytes: wire[10][0], keptBytes: wire[10][1], isFreeing: wire[10][2] },
  }),
});

/** A message without a space has no field for it. */
function spaceToWire(space: Space | undefined): [[number, number, boolean]?] {
  return space === undefined ? [] : [[space.freeBytes, space.keptBytes, space.isFreeing]];
}

export const REPLICATION_CODECS = {
  append,
  appended,

  /** Makes a process of a rejoining member a voter again, if its log reaches `index`. */
  readmit: flatCodec('readmit', 3, {
    term: entryNumber,
    incarnation,
    index: entryNumber,
    identity: converted(
      bytesOf(IDENTITY_BYTES),
      (identity: string) => Buffer.from(identity, 'hex'),
      (wire) => wire.toString('hex'),
    ),
  }),

  /** Sends commitIndex to a voter whose user waits for an entry up to it. */
  commit: flatCodec('commit', 8, { term: entryNumber, commitIndex: entryNumber }),

  /**
   * A follower whose log will begin at the leader's floor asks for the receipts of trimmed entries, from an
   * index on.
   */
  askReceipts: flatCodec('askReceipts', 13, { term: entryNumber, from: entryNumber.min(1) }),

  /** The response to `askReceipts`: as many receipts as fit into a message. */
  receipts: flatCodec('receipts', 14, {
    term: entryNumber,
    /** null if the leader has none from the requested index on. */
    receipts: converted(
      bytes.nullable(),
      (receipts: Receipts | null) => receipts?.bytes ?? null,
      (wire) => wire && Receipts.decode(Buffer.from(wire)),
    ),
  }),

  /**
   * Allows a follower without room on its disk to store the entries up to `index`. Without them the cluster
   * has no quorum, or the follower cannot trim its log.
   */
  needed: flatCodec('needed', 15, { term: entryNumber, index: entryNumber }),

  /** A follower reports that it has live readers, so it wants entries and commitIndex at once. */
  readers: flatCodec('readers', 19, { term: entryNumber }),
};
