import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupOutput } from '../../../src/cli/backups/backupOutput';
import { buildEntry, EntryKind, type Entry } from '../../../src/entry/Entry';
import { encodePayload } from '../../../src/entry/payload';
import { encodeTrim } from '../../../src/entry/trim';
import { restoreBackup } from '../../../src/backup/restoreBackup';
import { takeBackup } from '../../../src/backup/takeBackup';
import { DirectoryDisk } from '../../../src/storage/directory/DirectoryDisk';
import { MarkerFile } from '../../../src/storage/directory/MarkerFile';
import { PAIRS_LEVEL } from '../../../src/storage/LogStore';
import { headOf, IDENTITY, pointOf, sourceOf } from '../../support/storage/backupFixture';
import { buildLog, empty, logs } from '../../support/storage/logFixture';
import { OWNER } from '../../support/storage/owner';
import { temporaryFolder } from '../../support/temporaryFolder';
import { runInProcess } from '../../support/processes/runInProcess';

/** The level and the warnings of a backup whose trim may have removed puts. */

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
      expect(backupOutput(head, '', '')).toMatchObject({
        warnings: { length: Number(warns) },
        status: warns ? 20 : 0,
      });
    for (const path of [file, directory]) {
      const { status, stderr = '' } = await runInProcess(['verify', path]);
      expect([status, stderr.includes('pairs may be missing')]).toEqual([
        warns && path === file ? 20 : 0,
        warns,
      ]);
    }
  },
);
