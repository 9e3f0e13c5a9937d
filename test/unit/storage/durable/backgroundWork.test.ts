import { closeSync, existsSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GENESIS_HASH } from '../../../../src/entry/LogPoint';
import { Receipts } from '../../../../src/entry/Receipts';
import { ArchiveMark } from '../../../../src/storage/archive/ArchiveMark';
import { DirectoryArchive } from '../../../../src/storage/archive/DirectoryArchive';
import { moveFile } from '../../../../src/storage/archive/moveFile';
import { DirectoryDisk } from '../../../../src/storage/directory/DirectoryDisk';
import { ReceiptFiles } from '../../../../src/storage/receipts/ReceiptFiles';
import { ReserveFile } from '../../../../src/storage/room/DiskSpaceMonitor';
import { Segments } from '../../../../src/storage/segments/Segments';
import { STORE_LIMITS } from '../../../../src/storage/StoreLimits';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { openOn, SMALL_STEPS } from '../../../support/storage/openOn';
import { temporaryFolder } from '../../../support/temporaryFolder';

const FAILURE = new Error('I/O error');
const LOG = buildLog(logs(4, 1, 1000));

function fail(): never {
  throw FAILURE;
}

afterEach(() => jest.restoreAllMocks());

test('a sync that cannot begin after the previous one fails the store, and throws nothing', () => {
  const disk = new CrashingDisk();
  const store = openOn(disk, { ...STORE_LIMITS, ...SMALL_STEPS, JOURNAL_BYTES: 20_480 });
  store.setMembership('voter');
  for (const entry of LOG) store.append([entry], entry.index);
  jest.spyOn(Segments.prototype, 'syncLater').mockImplementation(fail);
  disk.endLater();
  expect(store.failedWrite).toMatchObject({ code: 'STORE_FAILED' });
});

test('a write of receipts that cannot remove old ones reports that, and throws nothing', () => {
  const disk = new CrashingDisk();
  const done = jest.fn();
  jest.spyOn(disk, 'remove').mockImplementation(fail);
  new ReceiptFiles(disk).write(Receipts.of(LOG, GENESIS_HASH), Infinity, done);
  disk.endLater();
  expect(done.mock.calls).toEqual([[FAILURE]]);
});

test('a file that is closed twice leaves the next file with its descriptor open', () => {
  const file = new DirectoryDisk(temporaryFolder()).create('file');
  file.close();
  const next = openSync(__filename, 'r');
  file.close();
  expect(() => closeSync(next)).not.toThrow();
});

test('a reserve that is stopped during a step makes no file', async () => {
  const [home, stopping] = [temporaryFolder(), new AbortController()];
  const step = new ReserveFile(home).grow(1, stopping.signal);
  stopping.abort();
  await Promise.allSettled([step]);
  expect(readdirSync(home)).toEqual([]);
});

test('an archive that is closed during its first check makes no file', async () => {
  const home = temporaryFolder();
  const check = jest.spyOn(ArchiveMark.prototype, 'check');
  const archive = DirectoryArchive.open(temporaryFolder(), 0, { home });
  archive.watch();
  archive.close();
  await Promise.allSettled([check.mock.results[0]?.value]);
  expect(readdirSync(home)).toEqual([]);
});

test('a move to the archive that is stopped during its copy leaves the file to the next store', async () => {
  const path = join(temporaryFolder(), 'segment');
  writeFileSync(path, 'entries');
  const stopping = new AbortController();
  const rename = (): Promise<void> => {
    stopping.abort();
    return Promise.reject(Object.assign(new Error('another file system'), { code: 'EXDEV' }));
  };
  await Promise.allSettled([moveFile(path, temporaryFolder(), stopping.signal, rename)]);
  expect(existsSync(path)).toBe(true);
});
