import fs from 'node:fs';
import { join } from 'node:path';
import timers from 'node:timers/promises';
import { changeText, FILE_LOCK_HELD_MS, FILE_LOCK_WAIT_MS_MAX } from '../../../src/system/changeText';
import { draftsOf, replaceText } from '../../../src/system/Replacement';
import { newDirectory } from '../storage/durable/directories';

/** Each pause of changeText takes this long on a clock of the tests, and no real time. */
const PAUSE_MS = 500;

let directory: string;
let file: string;
let otherDraft: string;
let nowMs: number;
beforeEach(() => {
  directory = newDirectory();
  fs.mkdirSync(directory);
  file = join(directory, 'tokens.json');
  otherDraft = `${file}.${'0'.repeat(16)}.new`;
  fs.writeFileSync(file, 'old');
  nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  jest.spyOn(timers, 'setTimeout').mockImplementation(() => Promise.resolve((nowMs += PAUSE_MS)));
});
afterEach(() => jest.restoreAllMocks());

function removeDrafts(): void {
  for (const draft of draftsOf(file)) fs.rmSync(draft);
}

test('a change removes an abandoned draft after FILE_LOCK_HELD_MS, and keeps files with similar names', async () => {
  const kept = ['tokens.json.bak', 'tokens.json.new', `others.json.${'0'.repeat(16)}.new`];
  for (const name of kept) fs.writeFileSync(join(directory, name), '');
  fs.writeFileSync(otherDraft, '');
  await changeText(file, 0o600, () => 'new');
  expect(nowMs).toBe(FILE_LOCK_HELD_MS + PAUSE_MS);
  expect(fs.readdirSync(directory).sort()).toEqual(['tokens.json', ...kept].sort());
});

test('a change whose draft appears together with another does not read the file while that one stays', async () => {
  const { openSync } = fs;
  jest.spyOn(fs, 'openSync').mockImplementationOnce((...args) => {
    fs.writeFileSync(otherDraft, '');
    return openSync(...args);
  });
  await changeText(file, 0o600, () => (fs.existsSync(otherDraft) ? 'too early' : 'alone'));
  expect(fs.readFileSync(file, 'utf8')).toBe('alone');
});

test('a change that has lost the lock leaves it to the next holder for twice as long', async () => {
  const next = jest.fn(() => 'new');
  next.mockImplementationOnce(() => {
    removeDrafts();
    fs.writeFileSync(otherDraft, '');
    return 'lost';
  });
  await changeText(file, 0o600, next);
  expect(nowMs).toBeGreaterThanOrEqual(2 * FILE_LOCK_HELD_MS);
  expect(fs.readFileSync(file, 'utf8')).toBe('new');
});

test('a change that always loses the lock fails after FILE_LOCK_WAIT_MS_MAX, and leaves the file', async () => {
  const next = (): string => {
    removeDrafts();
    return 'lost';
  };
  await expect(changeText(file, 0o600, next)).rejects.toMatchObject({ code: 'FILE_FAILED' });
  expect([nowMs, fs.readFileSync(file, 'utf8')]).toEqual([FILE_LOCK_WAIT_MS_MAX, 'old']);
});

test('a replaced file is synced before it takes the name, and its directory afterwards', () => {
  const syncs: string[][] = [];
  jest.spyOn(fs, 'fsyncSync').mockImplementation((synced) => {
    syncs.push([fs.fstatSync(synced).isFile() ? 'file' : 'directory', fs.readFileSync(file, 'utf8')]);
  });
  replaceText(file, 'new', 0o600);
  expect(syncs).toEqual([
    ['file', 'old'],
    ['directory', 'new'],
  ]);
});
