import crypto from 'node:crypto';
import { decodeEntries, encodeEntries } from '../../../src/entry/entryFrames';
import { decodePoint, encodePoint, POINT_BYTES } from '../../../src/entry/LogPoint';
import { JournalFile, type FoundGeneration } from '../../../src/storage/journal/JournalFile';
import {
  decodeRecord,
  GENERATION_BYTES,
  NO_HASH,
  type FoundRecord,
  type RecordPosition,
} from '../../../src/storage/journal/JournalRecord';
import { CrashingDisk } from './CrashingDisk';

/** The records of a journal's file, with the one that ends them. */
export function recordsOf(content: Buffer): FoundRecord[] {
  const generation = content.subarray(0, GENERATION_BYTES);
  const records: FoundRecord[] = [];
  let place: RecordPosition = { generation, number: 0, hash: NO_HASH };
  let at = 0;
  for (;;) {
    const record = decodeRecord(content, at, place, 'a journal');
    if (record === null) return records;
    records.push(record);
    if (record.kind === 'seal' || record.kind === 'closing') return records;
    place = { generation, number: place.number + 1, hash: record.hash };
    at += record.bytes;
  }
}

/** The records of a journal's file as today's code writes them, from what it reads there. */
export function recordsWrittenAgain(content: Buffer): Buffer {
  const disk = new CrashingDisk();
  disk.replace('old', content);
  const fileOf = (name: string): JournalFile =>
    new JournalFile(name, disk.open(name) ?? disk.create(name), content.length, Buffer.alloc(content.length));
  const [old, rewritten] = [fileOf('old'), fileOf('new')];
  const found = old.read();
  const drawn = jest.spyOn(crypto, 'randomBytes');
  drawn.mockImplementation(() => content.subarray(0, GENERATION_BYTES));
  try {
    for (const record of recordsOf(content)) writeAgain(record, old, found, rewritten);
  } finally {
    drawn.mockRestore();
  }
  return disk.bytesOf('new');
}

function writeAgain(
  record: FoundRecord,
  old: JournalFile,
  found: FoundGeneration,
  rewritten: JournalFile,
): void {
  const { kind, body, commitIndex, stored } = record;
  const state = { commitIndex, stored };
  if (kind === 'opening') rewritten.begin(found.opening, state);
  else if (kind === 'append') rewritten.write(kind, decodeEntries(body), state);
  else if (kind === 'hardState') rewritten.writeHardState(old.hardStateOf(record), state);
  else if (kind === 'floor') rewritten.writeFloor(decodePoint(body), state);
  else if (kind === 'begin') {
    const entries = encodeEntries(decodeEntries(body.subarray(POINT_BYTES)));
    rewritten.write(kind, Buffer.concat([encodePoint(decodePoint(body)), entries]), state);
  } else if (kind === 'seal') rewritten.seal(state);
  else rewritten.close(found.next ?? '', state);
}
