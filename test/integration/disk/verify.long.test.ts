import { spawnSync } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { takeBackup } from '../../../src/backup/takeBackup';
import { entryHash } from '../../../src/entry/Entry';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { sourceOf } from '../../support/storage/backupFixture';
import { buildLog, empty, logs } from '../../support/storage/logFixture';
import { SteppedDisk } from '../../support/storage/SteppedDisk';
import { openOn } from '../../support/storage/openOn';
import { OWNER } from '../../support/storage/owner';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

/** `npm run verify` on stores of real files, damaged as disks damage them. */

/** Together more than a journal holds: the first 40 at least are in a segment. */
const VALUE_BYTES = 60_000;
const LOGS = 60;
const entries = buildLog([empty(1), ...logs(LOGS, 1, VALUE_BYTES)]);

let directory: string;
let segment: string;
let journals: string[];
beforeEach(() => {
  directory = temporaryFolder();
  segment = join(directory, 'log', '00000000000000000001.seg');
  journals = ['journal-0', 'journal-1', 'journal-2'].map((name) => join(directory, name));
  const disk = new SteppedDisk(directory);
  const store = openOn(disk);
  store.setMembership('voter');
  store.saveHardState({ term: 1, votedFor: null });
  for (const entry of entries) {
    store.append([entry], entry.index);
    disk.endLater();
  }
  store.close();
});

function verify(...given: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(process.execPath, [...MOKKA_CLUSTER, 'verify', ...given], {
    cwd: REPOSITORY,
    encoding: 'utf8',
  });
}

test('verify prints the entry count, size and head hash of an intact log', () => {
  const { status, stdout, stderr } = verify(directory);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(stdout).toMatch(
    new RegExp(`^whole: ${LOGS + 1} entries, ${LOGS} of them logs, \\d\\.\\d MB at \\d+ MB/s$`, 'm'),
  );
  const last = entries.at(-1);
  expect(stdout).toContain(`head hash ${last === undefined ? '' : entryHash(last).toString('hex')}\n`);
});

test('verify accepts an intact backup, and exits with BACKUP_DAMAGED on a truncated one', async () => {
  const file = join(directory, 'log.backup');
  const head = await takeBackup(sourceOf(entries), file);
  expect(verify(file)).toMatchObject({
    status: 0,
    stdout: `whole: a backup of ${LOGS + 1} entries, ${LOGS} of them logs\nhead hash ${head.headHash}\n`,
    stderr: '',
  });
  expect(verify(file, directory).status).toBe(2);
  truncateSync(file, statSync(file).size - 1);
  expect(verify(file)).toMatchObject({
    status: 8,
    stdout: '',
    stderr: expect.stringMatching(/^BACKUP_DAMAGED: /) as string,
  });
});

test('verify prints the size in bytes for a log under a megabyte', async () => {
  const other = join(directory, 'small');
  const store = await DurableLogStore.open({ directory: other, ...OWNER });
  store.setMembership('voter');
  store.append(entries.slice(0, 5), 5);
  store.close();
  expect(verify(other).stdout).toMatch(/^whole: 5 entries, 4 of them logs, [\d,]+ bytes\n/);
});

test('verify prints the remaining range of a trimmed log', async () => {
  const store = await DurableLogStore.open({ directory, ...OWNER });
  const floor = store.entryAt(41);
  if (floor === null) throw new Error('no entry 41');
  store.trimTo(floor);
  store.close();
  const { status, stdout } = verify(directory);
  expect(status).toBe(0);
  expect(stdout).toMatch(/^whole: 20 entries, 20 of them logs \(41 to 60, trimmed up to 40\), 1\.2 MB at /);
  const last = entries.at(-1);
  expect(stdout).toContain(`head hash ${last === undefined ? '' : entryHash(last).toString('hex')}\n`);
});

test('verify reports a flipped bit in the key index of a closed segment', () => {
  const other = join(directory, 'keyed');
  mkdirSync(other);
  const disk = new SteppedDisk(other);
  const store = openOn(disk);
  store.setMembership('voter');
  for (let count = 0; count < 40; count++) {
    store.append(buildLog(logs(1, 1, 1_000_000), store.last), store.last?.index ?? 0);
    disk.endLater();
  }
  store.close();
  expect(verify(other).status).toBe(0);
  const file = join(other, 'log', '00000000000000000001.seg');
  const content = readFileSync(file);
  const at = content.lastIndexOf('{"first":') - 1;
  content.writeUInt8(content.readUInt8(at) ^ 1, at);
  writeFileSync(file, content);
  const { status, stderr } = verify(other);
  expect(status).toBe(1);
  expect(stderr).toMatch(
    /DATA_DAMAGED: .*1\.seg is damaged at byte \d+: a page of its index by key is altered/,
  );
});

test('verify names the first entry with a flipped bit in its value, and says how to rejoin', () => {
  flipIn(segment, 40);
  flipIn(segment, 20);
  const { status, stdout, stderr } = verify(directory);
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  expect(stderr).toMatch(
    /^DATA_DAMAGED: .*0001\.seg is damaged at position 20: the hash is wrong; to rejoin.*\n$/,
  );
});

test.each([
  ['half of a segment', () => truncateSync(segment, statSync(segment).size >> 1)],
  ['an empty segment', () => truncateSync(segment, 0)],
  ['no segment', () => rmSync(segment)],
  ['a journal that begins with noise', () => overwrite(newest(), Buffer.alloc(512, 0xa5), 0)],
  ['a flipped bit in a journal', () => flipIn(newest(), LOGS)],
  ['half of a journal', () => truncateSync(newest(), statSync(newest()).size >> 1)],
  ['no journal', () => journals.forEach((file) => rmSync(file))],
  ['a marker of noise', () => writeFileSync(join(directory, 'marker.json'), '{')],
])('verify reports DATA_DAMAGED and how to rejoin when it finds %s', (_name, damage) => {
  damage();
  const { status, stdout, stderr } = verify(directory);
  expect({ status, stdout }).toEqual({ status: 1, stdout: '' });
  expect(stderr).toMatch(/^DATA_DAMAGED: [^\n]+remove the directory[^\n]+\n$/);
});

test('verify reports DATA_DAMAGED for a segment with many overwritten blocks', () => {
  for (let at = 2 * 4096; at < readFileSync(segment).length; at += 7 * 4096)
    overwrite(segment, Buffer.alloc(4096, 0xff), at);
  const { status, stderr } = verify(directory);
  expect(status).toBe(1);
  expect(stderr).toMatch(/^DATA_DAMAGED: .*to rejoin/m);
});

test('verify refuses a directory that is locked, and one without data', async () => {
  const store = await DurableLogStore.open({ directory, ...OWNER });
  expect(verify(directory)).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^DATA_LOCKED: /) as string,
  });
  store.close();
  const other = join(directory, 'none');
  expect(verify(other)).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/^STORE_FAILED: /) as string,
  });
  expect(verify()).toMatchObject({ status: 2 });
});

/** The journal that goes on: it holds the last entry. */
function newest(): string {
  const last = entries.at(-1)?.bytes ?? '';
  return journals.find((file) => readFileSync(file).includes(last)) ?? '';
}

/** Flips a bit in the value at a position of the log, in a file that holds it. */
function flipIn(file: string, index: number): void {
  const { bytes } = entries[index - 1] ?? { bytes: Buffer.alloc(0) };
  const content = readFileSync(file);
  const start = content.indexOf(bytes.subarray(0, 60));
  expect(start).toBeGreaterThanOrEqual(0);
  overwrite(file, Buffer.from([(content[start + 1000] ?? 0) ^ 1]), start + 1000);
}

function overwrite(path: string, bytes: Buffer, at: number): void {
  const descriptor = openSync(path, 'r+');
  writeSync(descriptor, bytes, 0, bytes.length, at);
  closeSync(descriptor);
}
