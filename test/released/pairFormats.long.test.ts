import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupOutput } from '../../src/cli/backups/backupOutput';
import { buildEntry, EntryKind, type Entry } from '../../src/entry/Entry';
import { encodePayload } from '../../src/entry/payload';
import { GENESIS } from '../../src/entry/LogPoint';
import { encodeTrim } from '../../src/entry/trim';
import { restoreBackup } from '../../src/storage/backup/restoreBackup';
import { takeBackup } from '../../src/storage/backup/takeBackup';
import { DirectoryDisk } from '../../src/storage/directory/DirectoryDisk';
import { MarkerFile } from '../../src/storage/directory/MarkerFile';
import { PAIRS_LEVEL } from '../../src/storage/LogStore';
import { NOTHING_STORED, segmentName } from '../../src/storage/segments/Segment';
import { Segments } from '../../src/storage/segments/Segments';
import { STORE_LIMITS } from '../../src/storage/StoreLimits';
import { runToEnd } from '../support/processes/StartedProgram';
import { headOf, IDENTITY, pointOf, sourceOf } from '../support/storage/backupFixture';
import { buildLog, empty, logs } from '../support/storage/logFixture';
import { OWNER } from '../support/storage/owner';
import { temporaryFolder } from '../support/temporaryFolder';
import { runInProcess } from '../support/processes/runInProcess';
import { knowsPairs } from './isAtLeast';
import { unpackRelease, unpackReleases } from './Release';

/** Markers, segments and backups with pairs, in today's code and in each release. */

const PLAIN = buildLog([empty(1), ...logs(2)]);
const floor = pointOf(PLAIN, 2);
const header = { term: 1, logNumber: 3, createdAt: 1 };
const payload = encodePayload({ id: { session: 'ab'.repeat(8), nonce: 1 }, key: 'k', value: 'v', kv: 'put' });
const PUT = buildEntry({ ...header, index: 4 }, payload, pointOf(PLAIN, 3));

function trimTo(index: number): Entry {
  const content = encodeTrim({ floor: pointOf(PLAIN, index), identity: IDENTITY });
  return buildEntry({ ...header, index: 5 }, content, PUT, undefined, EntryKind.Trim);
}

/** Backs up and restores a trimmed log that ends with these entries. */
async function roundTrip(last: readonly Entry[], hasPairs: boolean) {
  const folder = temporaryFolder();
  const [file, directory] = [join(folder, 'backup'), join(folder, 'node-0')];
  const entries = [...PLAIN.slice(2), ...last];
  const head = () => Promise.resolve({ ...headOf(entries, floor), ...(hasPairs && { hasPairs }) });
  const taken = await takeBackup({ ...sourceOf(entries, { floor }), head }, file);
  const members = { version: 1, members: [{ number: 0, address: `tcp://127.0.0.1:1/${'02'.repeat(65)}` }] };
  const restored = await restoreBackup({ file, directory, owner: OWNER, sameCluster: true, members });
  return { file, directory, taken, restored };
}

test.each([
  ['no pairs', 1, false, [], false],
  ['the level, but no put', PAIRS_LEVEL, true, [], true],
  ['a put that its head does not announce', PAIRS_LEVEL, true, [PUT], false],
  ['only an earlier trim', PAIRS_LEVEL, true, [PUT, trimTo(1)], true],
  ['its own trim', PAIRS_LEVEL, false, [PUT, trimTo(2)], true],
  ['a later trim', PAIRS_LEVEL, false, [PUT, trimTo(3)], true],
])(
  'a trimmed log with %s is restored at level %i; pairs may be missing: %s',
  async (_, level, warns, last, hasPairs) => {
    const { file, directory, taken, restored } = await roundTrip(last, hasPairs);
    expect(new MarkerFile(new DirectoryDisk(directory), OWNER).read().level).toBe(level);
    for (const name of ['pairs', 'pairs.new']) writeFileSync(join(directory, name), 'a broken cache');
    for (const head of [taken, restored])
      expect(backupOutput(head, '', '').warnings).toHaveLength(Number(warns));
    for (const path of [file, directory]) {
      const { status, stderr = '' } = await runInProcess(['verify', path]);
      expect([status, stderr.includes('pairs may be missing')]).toEqual([0, warns]);
    }
  },
);

/** A folder with one closed segment. Its put was written before a restart. */
function archiveWithPut(): string {
  const [directory, archive] = [temporaryFolder(), temporaryFolder()];
  const limits = { ...STORE_LIMITS, SEGMENT_BYTES: 2000 };
  mkdirSync(join(directory, 'log'));
  let stored = NOTHING_STORED;
  for (const entries of [[...PLAIN, PUT], buildLog(logs(2, 1, 2000), PUT)]) {
    const segments = Segments.open(new DirectoryDisk(directory), stored, GENESIS, limits, null);
    for (const entry of entries) segments.recentKeys.add(entry);
    segments.append(entries);
    segments.sync();
    ({ stored } = segments);
    segments.close();
  }
  copyFileSync(join(directory, 'log', segmentName(1)), join(archive, segmentName(1)));
  return archive;
}

test.each(unpackReleases().filter(knowsPairs))(
  'release $version verifies today’s backup, directory and archive with pairs',
  async ({ mokkaCluster }) => {
    const { file, directory } = await roundTrip([PUT, trimTo(2)], true);
    for (const path of [file, directory, archiveWithPut()]) {
      const { stdout } = await runInProcess(['verify', path]);
      const [head] = /head hash \w+/.exec(stdout ?? '') ?? ['no head hash'];
      expect(await runToEnd([process.execPath, ...mokkaCluster, 'verify', path])).toMatchObject({
        status: 0,
        stdout: expect.stringContaining(head) as string,
      });
    }
  },
);

test.each((['0.2.0', '0.3.0', '0.4.0'] as const).map(unpackRelease))(
  'release $version refuses a backup, a directory and an archive with pairs',
  async ({ version, mokkaCluster }) => {
    const { file, directory } = await roundTrip([PUT, trimTo(2)], true);
    for (const path of [file, directory, archiveWithPut()]) {
      expect(await runInProcess(['verify', path])).toMatchObject({ status: 0 });
      const words = path === file ? ['restore', file] : ['verify', path];
      const env = { INDEX: '0', DATA_DIR: temporaryFolder() };
      const { stderr } = await runToEnd([process.execPath, ...mokkaCluster, ...words], { env });
      // That release cannot name a later one. At least it reports no damage.
      const lacksName = version === '0.2.0';
      expect(stderr).toMatch(
        lacksName
          ? /_FOREIGN: .* format [48]|STORE_FAILED: .*"needs"/
          : /_FOREIGN: .* a later version .* run version 0\.5\.0/,
      );
    }
  },
);
