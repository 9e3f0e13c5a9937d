import { join } from 'node:path';
import type { Entry } from '../../entry/Entry';
import { HASH_BYTES, NUMBER_BYTES } from '../../entry/LogPoint';
import { MalformedEntryError } from '../../shared/errors';
import { decodeEntries } from '../../entry/entryFrames';
import { sha256 } from '../../entry/sha256';
import { SECTOR_BYTES, type StoreDisk, readContent } from '../StoreDisk';
import { damagedEarlier } from '../storeErrors';
import type { EarlierState } from './EarlierState';

/** The name of the journal in a directory of formats 3 and 4. */
export const EARLIER_JOURNAL_NAME = 'journal';

/** The length of the journal file of formats 3 and 4, bytes. */
const JOURNAL_BYTES = 1024 * 1024;

/**
 * The layout of a journal record, which begins at a sector boundary:
 *
 * | offset | bytes | field |
 * | --- | --- | --- |
 * | 0 | 16 | generation: the id of this use of the journal file |
 * | 16 | 4 | number in the generation: 0, 1, 2, … |
 * | 20 | 4 | bytes of the body |
 * | 24 | 6 | commitIndex |
 * | 30 | 32 | sha256 over the bytes before, and the body |
 * | 62 | n | the body: entries, each with a length prefix |
 */
const GENERATION_BYTES = 16;
const NUMBER_AT = 16;
const BODY_BYTES_AT = 20;
const COMMIT_INDEX_AT = 24;
const HASH_AT = 30;
const BODY_AT = HASH_AT + HASH_BYTES;

/** The append that a record holds. */
export interface EarlierAppend {
  /** These entries replace all from the index of the first one on. */
  readonly entries: readonly Entry[];
  readonly commitIndex: number;
}

/** The records of the journal, all from one use (generation) of its file. */
export interface EarlierJournal {
  readonly path: string;
  readonly appends: readonly EarlierAppend[];
  /**
   * Whether LMDB has these records already. Then the state in LMDB has the id of the journal's next use,
   * which has no record yet.
   */
  readonly isTakenIn: boolean;
}

/**
 * Reads the journal of formats 3 and 4: the latest appends, which are not in LMDB yet. A crash may have torn
 * the last record. Its append had not returned then, so it is left out.
 *
 * @throws StartError DATA_DAMAGED
 */
export function readEarlierJournal(disk: StoreDisk, state: EarlierState): EarlierJournal {
  const path = join(disk.place, EARLIER_JOURNAL_NAME);
  const content = readContent(disk, EARLIER_JOURNAL_NAME);
  if (content === null) throw damagedEarlier(path, 'is missing');
  if (content.length !== JOURNAL_BYTES)
    throw damagedEarlier(path, `is truncated: it has ${content.length} of ${JOURNAL_BYTES} bytes`);
  const { appends, end } = appendsIn(content, path);
  const generation = content.toString('hex', 0, GENERATION_BYTES);
  // The state in LMDB names the generation that is written next. So a journal that begins with another one
  // has only records that LMDB has taken in.
  const isTakenIn = generation !== state.generation;
  // A crash tears only the last record. A record that LMDB lacks after the torn one means that an
  // acknowledged append is unreadable.
  const hidesRecords = hasRecordFrom(isTakenIn ? 0 : end + SECTOR_BYTES, content, state.generation);
  if (hidesRecords) throw damagedEarlier(path, `is damaged at byte ${isTakenIn ? 0 : end}`);
  // Format 4 also names the generation that it took in last. Any other is of a file that was copied at
  // another time than data.mdb.
  const isStray = state.previousGeneration !== undefined && generation !== state.previousGeneration;
  if (isTakenIn && appends.length > 0 && isStray)
    throw damagedEarlier(path, 'is older or newer than the state in data.mdb');
  return { path, appends, isTakenIn };
}

/** Whether a sector from this offset on begins with the id of a generation. */
function hasRecordFrom(offset: number, content: Buffer, generation: string): boolean {
  for (let at = offset; at < content.length; at += SECTOR_BYTES)
    if (content.toString('hex', at, at + GENERATION_BYTES) === generation) return true;
  return false;
}

/** Whether the journal of formats 3 and 4 begins with an append. @throws StartError DATA_DAMAGED */
export function holdsAppends(disk: StoreDisk): boolean {
  const content = readContent(disk, EARLIER_JOURNAL_NAME);
  return content !== null && appendsIn(content, join(disk.place, EARLIER_JOURNAL_NAME)).appends.length > 0;
}

/** The complete records at the beginning of a journal, and where the last one ends. */
function appendsIn(content: Buffer, path: string): { appends: EarlierAppend[]; end: number } {
  const appends: EarlierAppend[] = [];
  let end = 0;
  for (;;) {
    const record = content.subarray(end);
    const bodyEnd = bodyEndOf(record);
    const isNext =
      bodyEnd !== null &&
      record.readUInt32BE(NUMBER_AT) === appends.length &&
      record.subarray(0, GENERATION_BYTES).equals(content.subarray(0, GENERATION_BYTES));
    if (!isNext) return { appends, end };
    appends.push({
      entries: entriesIn(record.subarray(BODY_AT, bodyEnd), path, end),
      commitIndex: record.readUIntBE(COMMIT_INDEX_AT, NUMBER_BYTES),
    });
    end += Math.ceil(bodyEnd / SECTOR_BYTES) * SECTOR_BYTES;
  }
}

/** Where the body of the first record in these bytes ends; null if that record is incomplete. */
function bodyEndOf(bytes: Buffer): number | null {
  if (bytes.length < BODY_AT) return null;
  const end = BODY_AT + bytes.readUInt32BE(BODY_BYTES_AT);
  if (end > bytes.length) return null;
  const hash = sha256(bytes.subarray(0, HASH_AT), 0, bytes.subarray(BODY_AT, end), end - BODY_AT);
  return hash === bytes.toString('latin1', HASH_AT, BODY_AT) ? end : null;
}

function entriesIn(body: Buffer, path: string, at: number): Entry[] {
  try {
    return decodeEntries(body);
  } catch (error) {
    if (!(error instanceof MalformedEntryError)) throw error;
    throw damagedEarlier(path, `is damaged at byte ${at}: ${error.message}`, error);
  }
}
