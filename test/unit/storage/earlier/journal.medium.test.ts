import type { Entry } from '../../../../src/entry/Entry';
import { HASH_BYTES, NUMBER_BYTES } from '../../../../src/entry/LogPoint';
import { encodeEntries } from '../../../../src/entry/entryFrames';
import { sha256 } from '../../../../src/entry/sha256';
import { EarlierLog } from '../../../../src/storage/earlier/EarlierLog';
import { findEarlierStore } from '../../../../src/storage/earlier/findEarlierStore';
import { SECTOR_BYTES } from '../../../../src/storage/StoreDisk';
import type { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { onDisk, sample } from './samples';

/** Which records of the journal of formats 3 and 4 count. EarlierJournal.ts has their layout. */

const HEADER_BYTES = 30;
const BODY_AT = HEADER_BYTES + HASH_BYTES;

interface Position {
  readonly generation: Buffer;
  readonly number: number;
}

function record({ generation, number }: Position, entries: readonly Entry[], commitIndex: number): Buffer {
  const body = encodeEntries(entries);
  const header = Buffer.alloc(HEADER_BYTES);
  header.set(generation);
  header.writeUInt32BE(number, 16);
  header.writeUInt32BE(body.length, 20);
  header.writeUIntBE(commitIndex, 24, NUMBER_BYTES);
  return Buffer.concat([header, Buffer.from(sha256(header, 0, body, body.length), 'latin1'), body]);
}

/**
 * Where the records of a journal begin, which are all of its first one's generation; the last of these: where
 * they end.
 */
function recordsIn(journal: Buffer): number[] {
  const found = [0];
  for (let at = 0; journal.subarray(0, 16).equals(journal.subarray(at, at + 16)); found.push(at))
    at += Math.ceil((BODY_AT + journal.readUInt32BE(at + 20)) / SECTOR_BYTES) * SECTOR_BYTES;
  return found;
}

/** The content of a log after its conversion. @throws StartError */
function read(disk: CrashingDisk): { readonly entries: Entry[]; readonly commitIndex: number } {
  const marker = findEarlierStore(disk);
  if (marker === null) throw new Error('this is no earlier store');
  const log = EarlierLog.open(disk, marker);
  const entries = [...log.entries()];
  log.close();
  return { entries, commitIndex: log.commitIndex };
}

test.each([
  { name: 'three-killed', node: 1, whole: 328, left: 320 },
  { name: 'format-4-killed', node: 0, whole: 301, left: 254 },
])('a last record of $name that a crash has torn is left out', ({ name, node, whole, left }) => {
  const disk = onDisk(sample(name, node));
  expect(read(disk).entries).toHaveLength(whole);
  const journal = disk.bytesOf('journal');
  const [start = 0, end = 0] = recordsIn(journal).slice(-2);
  expect(end - start).toBeGreaterThan(SECTOR_BYTES);
  for (let at = end - SECTOR_BYTES; at >= start; at -= SECTOR_BYTES) {
    journal.fill(0, at, at + SECTOR_BYTES);
    expect(read(disk).entries).toHaveLength(left);
  }
});

test('a journal of format 4 is refused for an unknown generation only if it has a record', () => {
  const disk = onDisk(sample('format-4-killed'));
  const journal = disk.bytesOf('journal').fill(0);
  expect(() => read(disk)).not.toThrow();
  journal.set(record({ generation: Buffer.alloc(16, 1), number: 0 }, [], 0));
  expect(() => read(disk)).toThrow('is older or newer than the state');
});

describe('after the last record of a log with 328 entries, 320 of them committed,', () => {
  const before = onDisk(sample('three-killed', 1));
  const { entries } = read(before);
  const journal = before.bytesOf('journal');
  const records = recordsIn(journal);
  const next = { generation: Buffer.from(journal.subarray(0, 16)), number: records.length - 1 };

  function withRecord(position: Position, from: number, to: number, commitIndex: number): CrashingDisk {
    const disk = before.copy();
    disk.bytesOf('journal').set(record(position, entries.slice(from - 1, to), commitIndex), records.at(-1));
    return disk;
  }

  test('a valid next record is applied', () => {
    expect(read(withRecord(next, 1, 0, 328)).commitIndex).toBe(328);
    expect(read(withRecord(next, 321, 325, 322))).toEqual({
      entries: entries.slice(0, 325),
      commitIndex: 322,
    });
  });

  test.each([
    ['an earlier generation', { ...next, generation: Buffer.alloc(16, 1) }],
    ['another number', { ...next, number: next.number + 1 }],
  ])('a record of %s is ignored', (_, position) => {
    expect(read(withRecord(position, 1, 0, 328))).toEqual({ entries, commitIndex: 320 });
  });

  test('a torn record of one sector before a valid one is damage', () => {
    const disk = before.copy();
    const after = record({ ...next, number: next.number + 1 }, [], 328);
    disk.bytesOf('journal').set(after, (records.at(-1) ?? 0) + SECTOR_BYTES);
    expect(() => read(disk)).toThrow('is damaged at byte');
  });

  test.each([
    ['replaces what is committed', 320, 328, 320],
    ['takes back a commit', 321, 328, 319],
    ['commits what is not there', 321, 328, 329],
  ])('a record that %s is damage', (_, from, to, commitIndex) => {
    expect(() => read(withRecord(next, from, to, commitIndex))).toThrow('does not fit the entries before it');
  });
});
