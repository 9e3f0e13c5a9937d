import { z } from 'zod';
import type { Entry } from '../../../entry/Entry';
import { HASH_BYTES } from '../../../entry/LogPoint';
import { decodeEntries, encodeEntries } from '../../../entry/entryFrames';
import { ProtocolError } from '../../../errors';
import { APPEND_ENTRIES_MAX } from '../../../limits';
import { bytes, bytesOf, entryNumber, number } from '../fields';
import type { AppendMessage } from '../LogMessage';
import { messageForm } from '../MessageForm';

const TAG = 1;

export const appendV7 = messageForm({
  tag: TAG,
  schema: z.tuple([
    z.literal(TAG),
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
    TAG,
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
 * Checks and returns the floor's log number. It cannot be above the floor's index: a store could not read such a floor
 * again.
 */
function floorAt(index: number, logNumber: number | null): number | null {
  if (logNumber !== null && logNumber > index)
    throw new ProtocolError(`log ${logNumber} at position ${index}`);
  return logNumber;
}

/**
 * Checks that entries can be from a leader's log: indexes have no gap, and terms neither fall nor exceed the leader's.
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
