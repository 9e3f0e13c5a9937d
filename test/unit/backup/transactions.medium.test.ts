import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Entry } from '../../../src/entry/Entry';
import { encodeEntries } from '../../../src/entry/entryFrames';
import { GENESIS, type LogPoint } from '../../../src/entry/LogPoint';
import { RESTORE_STEP_BYTES } from '../../../src/limits/backups';
import { encodeHead } from '../../../src/backup/BackupHead';
import { restoreBackup } from '../../../src/backup/restoreBackup';
import { takeBackup } from '../../../src/backup/takeBackup';
import { verifyBackup } from '../../../src/backup/verifyBackup';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { TRANSACTIONS_LEVEL } from '../../../src/storage/LogStore';
import { headOf, pointOf, readAll, sourceOf } from '../../support/storage/backupFixture';
import { buildLog, empty, logs, runSpecs } from '../../support/storage/logFixture';
import { OWNER } from '../../support/storage/owner';
import { temporaryFolder } from '../../support/temporaryFolder';

const FEATURES = { hasPairs: true, hasTransactions: true } as const;
/** The runs are the entries 2 to 4, and 5 to 8. */
const LOG = buildLog([empty(1), ...runSpecs(3), ...runSpecs(4), ...logs(2)]);

const newFile = (): string => join(temporaryFolder(), 'backup');

async function backUp(
  entries: readonly Entry[],
  floor: LogPoint = GENESIS,
  file = newFile(),
): Promise<string> {
  const head = () => Promise.resolve({ ...headOf(entries, floor), ...FEATURES });
  await takeBackup({ ...sourceOf(entries, { floor }), head }, file);
  return file;
}

async function restored(file: string): Promise<object> {
  const directory = join(temporaryFolder(), 'node-0');
  await restoreBackup({ file, directory, owner: OWNER, sameCluster: true });
  const store = await DurableLogStore.open({ directory, ...OWNER });
  const { level, floor, commitIndex } = store;
  store.close();
  return { level, floor: floor.index, commitIndex };
}

test('a backup with transactions has format 5, and names release 0.6.0', async () => {
  const bytes = readFileSync(await backUp(LOG));
  expect([bytes.readUInt16BE(8), bytes.toString('latin1', 10, 15)]).toEqual([5, '0.6.0']);
});

test.each([
  ['before the transactions', 1],
  ['inside a transaction', 6],
  ['after all transactions', 9],
])('a backup whose floor is %s is restored at their level', async (_, floor) => {
  const file = await backUp(LOG.slice(floor), pointOf(LOG, floor));
  expect(await restored(file)).toEqual({ level: TRANSACTIONS_LEVEL, floor, commitIndex: LOG.length });
});

test('the pages of a backup end with runs', async () => {
  const { pages } = readAll(await backUp(LOG), 1);
  expect(pages.map((page) => page.at(-1)?.index)).toEqual([1, 4, 8, 9, 10]);
});

test('a backup is restored whose runs cross the steps of a restore', async () => {
  const count = Math.ceil(RESTORE_STEP_BYTES / 700_000) + 1;
  const log = buildLog(Array.from({ length: count }, () => runSpecs(7, 1, 100_000)).flat());
  expect(await restored(await backUp(log))).toMatchObject({ commitIndex: log.length });
});

test('no backup is written that ends inside a transaction', async () => {
  const file = newFile();
  await expect(backUp(LOG.slice(0, 6), GENESIS, file)).rejects.toThrow('inside a run');
  expect([file, `${file}.partial`].filter(existsSync)).toEqual([]);
});

test.each([
  ['ends inside a transaction', LOG.slice(0, 6), FEATURES, 'position 6: a transaction lacks its end'],
  [
    'lacks the end of a transaction before a later log',
    buildLog(logs(1), pointOf(LOG, 3)).toSpliced(0, 0, ...LOG.slice(0, 3)),
    FEATURES,
    'position 4: a transaction lacks its end',
  ],
  ['has a transaction in an earlier format', LOG, {}, 'position 2: its format has no transactions'],
])('a file with a correct checksum that %s is damaged', async (_, entries, features, reason) => {
  const file = newFile();
  const content = Buffer.concat([encodeHead({ ...headOf(entries), ...features }), encodeEntries(entries)]);
  writeFileSync(file, Buffer.concat([content, createHash('sha256').update(content).digest()]));
  const damaged = { code: 'BACKUP_DAMAGED', message: expect.stringContaining(reason) as string };
  await expect(verifyBackup(file, () => undefined)).rejects.toMatchObject(damaged);
  await expect(restored(file)).rejects.toMatchObject(damaged);
});
