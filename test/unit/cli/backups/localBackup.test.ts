import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeEntries } from '../../../../src/entry/entryFrames';
import { BackupOverHttp } from '../../../../src/cli/backups/BackupOverHttp';
import type { BackupExtent } from '../../../../src/http/contract/ownerContract';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import type { CommittedLog } from '../../../../src/api';
import type { Entry } from '../../../../src/entry/Entry';
import { GENESIS, type LogPoint } from '../../../../src/entry/LogPoint';
import { CLUSTER_ID, headOf, IDENTITY, pointOf } from '../../../support/storage/backupFixture';
import { buildLog, empty, logs } from '../../../support/storage/logFixture';
import { openRoutes } from '../../../support/fakes/openRoutes';
import { temporaryFolder } from '../../../support/temporaryFolder';

const entries = buildLog([empty(1), ...logs(5)]);
const REQUEST = { head: headOf(entries) };

/** A log that a leader confirms, or not. */
function logOf(
  held: readonly Entry[],
  {
    confirmable = true,
    floor = GENESIS,
    identity = IDENTITY,
  }: { confirmable?: boolean; floor?: LogPoint; identity?: string | null } = {},
): CommittedLog {
  const last = held.at(-1) ?? null;
  return {
    head: (confirmed) =>
      confirmed && !confirmable
        ? Promise.reject(new RequestError('NO_LEADER', 'no leader'))
        : Promise.resolve(last === null ? null : { floor, last, identity }),
    receipts: () => Promise.resolve(null),
    read: (from) => {
      const at = from - floor.index - 1;
      return at < 0
        ? Promise.reject(new TrimmedError(floor.logNumber))
        : Promise.resolve(held.slice(at, at + 2));
    },
  };
}

let cleanup: AsyncDisposableStack;
beforeEach(() => void (cleanup = new AsyncDisposableStack()));
afterEach(() => cleanup.disposeAsync());

/** The directory of a node with this log. */
async function nodeOf(log: CommittedLog): Promise<string> {
  const directory = temporaryFolder();
  const socket = await openRoutes(directory, { backedUpLog: () => ({ log, clusterId: CLUSTER_ID }) });
  cleanup.defer(() => socket.stop());
  return directory;
}

function backupSourceOf(directory: string, extent: BackupExtent): BackupOverHttp {
  const { signal } = new AbortController();
  return new BackupOverHttp({ endpoints: [directory], isLocal: true }, signal, () => undefined, extent);
}

test('a backup source returns the head and the entries of a node’s log unchanged', async () => {
  const source = backupSourceOf(await nodeOf(logOf(entries)), 'confirmed');
  expect(await source.head(true)).toEqual(headOf(entries));
  expect(encodeEntries(await source.read(3, REQUEST))).toEqual(encodeEntries(entries.slice(2, 4)));
});

test('a trimmed log is read from its floor on, and earlier entries fail with TRIMMED', async () => {
  const floor = pointOf(entries, 3);
  const node = await nodeOf(logOf(entries.slice(3), { floor, identity: null }));
  const source = backupSourceOf(node, 'confirmed');
  expect(await source.head(true)).toEqual({ ...headOf(entries, floor), identity: null });
  expect(encodeEntries(await source.read(4, REQUEST))).toEqual(encodeEntries(entries.slice(3, 5)));
  await expect(source.read(3, REQUEST)).rejects.toMatchObject({ code: 'TRIMMED' });
});

test('without a leader a confirmed head fails with NO_LEADER, and an unconfirmed one is returned', async () => {
  const node = await nodeOf(logOf(entries, { confirmable: false }));
  await expect(backupSourceOf(node, 'confirmed').head(true)).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(await backupSourceOf(node, 'unconfirmed').head(true)).toEqual(headOf(entries));
});

test('the head of a node without a committed entry fails with NOT_FOUND', async () => {
  const head = backupSourceOf(await nodeOf(logOf([])), 'unconfirmed').head(true);
  await expect(head).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test('a node reads through its store only for a checked read', async () => {
  const folder = temporaryFolder();
  const bytes = encodeEntries(entries);
  writeFileSync(join(folder, 'segment'), bytes);
  const extent = { directory: folder, name: 'segment', start: 0, end: bytes.length, skipped: 0 };
  const source = backupSourceOf(
    await nodeOf({ ...logOf(entries), locate: () => Promise.resolve(extent) }),
    'confirmed',
  );
  expect(await source.read(1, REQUEST)).toHaveLength(entries.length);
  expect(await source.read(1, { ...REQUEST, check: () => 'wrong' })).toHaveLength(2);
});

test('a head with transactions reaches the program with those features', async () => {
  const plain = logOf(entries);
  const features = { hasPairs: true, hasTransactions: true } as const;
  const head: CommittedLog['head'] = async (confirmed) => {
    const range = await plain.head(confirmed);
    return range && { ...range, ...features };
  };
  const node = await nodeOf({ ...plain, head });
  expect(await backupSourceOf(node, 'confirmed').head(true)).toEqual({ ...headOf(entries), ...features });
});

test('only a backup of all has the entries that are not known to be committed', async () => {
  const node = await nodeOf({ ...logOf(entries.slice(0, 2)), whole: logOf(entries, { confirmable: false }) });
  expect(await backupSourceOf(node, 'unconfirmed').head(true)).toEqual(headOf(entries.slice(0, 2)));
  const all = backupSourceOf(node, 'all');
  expect([await all.head(true), all.mayChange]).toEqual([headOf(entries), true]);
  expect(encodeEntries(await all.read(5, REQUEST))).toEqual(encodeEntries(entries.slice(4)));
});
