import { randomBytes } from 'node:crypto';
import { StartError } from '../../../../src/shared/errors';
import { findEarlierStore } from '../../../../src/storage/earlier/findEarlierStore';
import type { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { runs } from '../../../support/runs';
import { headOf, onDisk, sample } from './samples';

/** Damage to the files of formats 3 and 4 is reported, or changes nothing in the log. */

/** The end of a log, or the code of the error that names a file and does not advise to remove anything. */
function outcomeOf(disk: CrashingDisk): string {
  try {
    return headOf(disk);
  } catch (error) {
    if (!(error instanceof StartError)) throw error;
    expect(error.message).toMatch(/^\/simulated\/(data\.mdb|journal|marker\.json) /);
    expect(error.message).not.toContain('remove');
    return error.code;
  }
}

/** Records begin at multiples of this, bytes. */
const SECTOR_BYTES = 512;

/** Where the last record of a journal begins: its sectors begin with the generation of the first one. */
function lastRecordAt(journal: Buffer): number {
  const generation = journal.subarray(0, 16);
  let last = 0;
  for (let at = 0; at < journal.length; at += SECTOR_BYTES)
    if (generation.equals(journal.subarray(at, at + 16))) last = at;
  return last;
}

test.each([
  { name: 'format-3-stopped', node: 0 },
  { name: 'three-killed', node: 1 },
  { name: 'format-4-killed', node: 0 },
])(
  'a flipped bit in the files of $name is reported, harmless, or read as a torn last record',
  ({ name, node }) => {
    const disk = onDisk(sample(name, node));
    const whole = headOf(disk);
    const journal = disk.bytesOf('journal');
    const lastAt = lastRecordAt(journal);
    // Damage to the last record looks as if a crash had torn it. These formats cannot distinguish the two,
    // and leave it out.
    const torn = disk.copy();
    torn.bytesOf('journal').fill(0, lastAt);
    const withoutLast = headOf(torn);
    const wrong: string[] = [];
    const seen = new Set<string>();
    const stride = runs(61, 3301);
    for (const file of ['data.mdb', 'journal']) {
      // The rest of the journal is not in use.
      const bytes = disk.bytesOf(file).subarray(0, file === 'journal' ? lastAt + 4 * SECTOR_BYTES : Infinity);
      for (let at = 5; at < bytes.length; at += stride) {
        const kept = bytes[at] ?? 0;
        bytes[at] = kept ^ (1 << (at % 8));
        const outcome = outcomeOf(disk);
        bytes[at] = kept;
        seen.add(outcome);
        const isTorn = file === 'journal' && at >= lastAt && outcome === withoutLast;
        if (outcome !== whole && outcome !== 'DATA_DAMAGED' && !isTorn)
          wrong.push(`${file} ${at}: ${outcome}`);
      }
    }
    expect(wrong).toEqual([]);
    expect(seen).toContain('DATA_DAMAGED');
  },
);

test('a wrong digit in the state that selects the valid appends is reported or harmless', () => {
  const disk = onDisk(sample('three-killed', 1));
  const whole = headOf(disk);
  const data = disk.bytesOf('data.mdb');
  // The state of each commit is there, and the last one counts.
  const states: number[] = [];
  for (let at = data.indexOf('{"format":3'); at >= 0; at = data.indexOf('{"format":3', at + 1))
    states.push(at);
  const seen = new Set<string>();
  for (const state of states)
    for (const field of ['"journal":"', '"blocks":', '"commitIndex":']) {
      const at = data.indexOf(field, state) + field.length;
      const kept = data[at] ?? 0;
      for (const digit of '123456789') {
        data.write(digit, at, 'latin1');
        const outcome = outcomeOf(disk);
        seen.add(outcome);
        expect([whole, 'DATA_DAMAGED']).toContain(outcome);
      }
      data[at] = kept;
    }
  expect([...seen].sort()).toEqual([whole, 'DATA_DAMAGED'].sort());
});

test('a state whose term is below that of its log is damage', () => {
  const disk = onDisk(sample('format-3-replaced'));
  const data = disk.bytesOf('data.mdb');
  const term = Buffer.from('"term":3');
  for (let at = data.indexOf(term); at >= 0; at = data.indexOf(term, at)) data.write('"term":2', at);
  expect(outcomeOf(disk)).toBe('DATA_DAMAGED');
});

test.each([
  ['data.mdb is missing', 'data.mdb', () => null],
  ['data.mdb is empty', 'data.mdb', () => Buffer.alloc(0)],
  ['data.mdb is cut', 'data.mdb', (bytes: Buffer) => bytes.subarray(0, 20_000)],
  ['data.mdb has other content', 'data.mdb', (bytes: Buffer) => randomBytes(bytes.length)],
  ['the journal is missing', 'journal', () => null],
  ['the journal is cut', 'journal', (bytes: Buffer) => bytes.subarray(0, 20_000)],
  ['the marker is empty', 'marker.json', () => Buffer.alloc(0)],
  ['the marker is cut', 'marker.json', (bytes: Buffer) => bytes.subarray(0, 100)],
])('%s: reported as damage', (_, name, change) => {
  const disk = onDisk(sample('three-killed', 1));
  disk.replace(name, change(disk.bytesOf(name)));
  expect(outcomeOf(disk)).toBe('DATA_DAMAGED');
});

test('a journal of another member is damage when it lacks entries that LMDB does not hold', () => {
  const disk = onDisk(sample('three-killed', 1));
  const other = onDisk(sample('three-killed', 2));
  disk.replace('journal', other.bytesOf('journal'));
  expect(outcomeOf(disk)).toBe('DATA_DAMAGED');
});

test.each(['format-3-stopped', 'format-4-killed'])('a missing marker of %s is damage', (name) => {
  const disk = onDisk(sample(name));
  disk.replace('marker.json', null);
  expect(outcomeOf(disk)).toBe('DATA_DAMAGED');
});

test.each([null, Buffer.alloc(0)])('an incomplete copy with only the journal is damage', (data) => {
  const disk = onDisk(sample('three-killed', 1));
  for (const name of ['marker.json', 'data.mdb-lock']) disk.replace(name, null);
  disk.replace('data.mdb', data);
  expect(outcomeOf(disk)).toBe('DATA_DAMAGED');
});

test('the directory of a node that never met the other members has no store to convert', () => {
  const disk = onDisk(sample('format-3-new'));
  expect(disk.allNames()).toEqual(['data.mdb', 'data.mdb-lock', 'journal']);
  expect(findEarlierStore(disk)).toBeNull();
});
