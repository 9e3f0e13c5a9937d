/** The codecs of the messages that replicate the log. Released bytes never change (docs/developing.md). */

import { z } from 'zod';
import { bytes, bytesOf, entryNumber, incarnation, messageCodec, number } from './fields';
import type { Entry } from '../../entry/Entry';
import { decodeEntries, encodeEntries } from '../../entry/entryFrames';
import { HASH_BYTES, IDENTITY_BYTES } from '../../entry/LogPoint';
import { Receipts } from '../../entry/Receipts';
import { ProtocolError } from '../../shared/errors';
import { READERS_MAX } from '../../limits/reads';
import { APPEND_ENTRIES_MAX } from '../../limits/replication';
import type { Space } from '../../storage/LogStore';
import {
  FILTER_HASH_BYTES,
  type AppendedMessage,
  type AppendMessage,
  type AskReceiptsMessage,
  type CommitMessage,
  type FiltersMessage,
  type NeededMessage,
  type ReadersMessage,
  type ReadmitMessage,
  type ReceiptsMessage,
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
    space: wire[10] && { freeBytes: wire[10][0], keptBytes: wire[10][1], isFreeing: wire[10][2] },
  }),
});

/** A message without a space has no field for it. */
function spaceToWire(space: Space | undefined): [[number, number, boolean]?] {
  return space === undefined ? [] : [[space.freeBytes, space.keptBytes, space.isFreeing]];
}

const READMIT = 3;

const readmit = messageCodec({
  tag: READMIT,
  schema: z.tuple([z.literal(READMIT), entryNumber, incarnation, entryNumber, bytesOf(IDENTITY_BYTES)]),
  toWire: (message: ReadmitMessage) => [
    READMIT,
    message.term,
    message.incarnation,
    message.index,
    Buffer.from(message.identity, 'hex'),
  ],
  fromWire: (wire) => ({
    type: 'readmit',
    term: wire[1],
    incarnation: wire[2],
    index: wire[3],
    identity: wire[4].toString('hex'),
  }),
});

const COMMIT = 8;

const commit = messageCodec({
  tag: COMMIT,
  schema: z.tuple([z.literal(COMMIT), entryNumber, entryNumber]),
  toWire: (message: CommitMessage) => [COMMIT, message.term, message.commitIndex],
  fromWire: (wire) => ({ type: 'commit', term: wire[1], commitIndex: wire[2] }),
});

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

const READERS = 19;

const readers = messageCodec({
  tag: READERS,
  schema: z.tuple([z.literal(READERS), entryNumber]),
  toWire: (message: ReadersMessage) => [READERS, message.term],
  fromWire: (wire) => ({ type: 'readers', term: wire[1] }),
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

export const REPLICATION_CODECS = {
  append,
  appended,
  readmit,
  commit,
  askReceipts,
  receipts,
  needed,
  readers,
  filters,
};
