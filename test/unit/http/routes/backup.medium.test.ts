import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CommittedLog, CommittedRange } from '../../../../src/api';
import type { EntryExtent } from '../../../../src/entry/EntryExtent';
import { encodeEntries } from '../../../../src/entry/entryFrames';
import { GENESIS_HASH } from '../../../../src/entry/LogPoint';
import { Receipts } from '../../../../src/entry/Receipts';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import { MemoryBudget } from '../../../../src/http/answers/MemoryBudget';
import { BACKUP_MEMORY_BYTES_MAX, BACKUP_RESPONSE_BYTES_MAX } from '../../../../src/limits/backups';
import { TestServer, writeTokens } from '../../../support/fakes/FakeHttpNode';
import { CLUSTER_ID, IDENTITY, pointOf } from '../../../support/storage/backupFixture';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { until } from '../../../support/until';

/** The routes of a backup, at a node that has the entries 3 to 8. */

const HEAD = '/v1/backup/head';
const HEAD_WITH_RECEIPTS = `${HEAD}?receipts=true`;
const ENTRIES = `/v1/backup/entries?identity=${IDENTITY}&from=4&to=6`;

const entries = buildLog(logs(8));
const requested = encodeEntries(entries.slice(3, 6));
const receipts = Receipts.of(entries.slice(0, 2), GENESIS_HASH);

let server: TestServer;
let log: { -readonly [Name in keyof CommittedLog]: CommittedLog[Name] };
beforeEach(async () => {
  log = {
    head: () => range(2, 8),
    read: (from) => Promise.resolve(entries.slice(from - 1)),
    receipts: () => Promise.resolve(receipts),
  };
  server = await TestServer.open();
  server.node.info = { ...server.node.info, identity: IDENTITY };
  Object.assign(server.node, { backedUpLog: () => ({ log, clusterId: CLUSTER_ID }) });
});
afterEach(async () => {
  jest.restoreAllMocks();
  await server.close();
});

function range(floor: number, end: number): Promise<CommittedRange | null> {
  const last = entries[end - 1] ?? null;
  return Promise.resolve(last && { floor: pointOf(entries, floor), last, identity: IDENTITY });
}

/** Writes all entries to a file, and returns the extent from entry 4 on. */
function writeSegment(): EntryExtent {
  const directory = temporaryFolder();
  const bytes = encodeEntries(entries);
  writeFileSync(join(directory, 'segment'), bytes);
  return { directory, name: 'segment', start: 0, end: bytes.length, skipped: 3 };
}

const jsonAt = async (path: string): Promise<unknown> => (await server.fetch(path)).json();
const bytesAt = async (path: string) => Buffer.from(await (await server.fetch(path)).arrayBuffer());

test('a node that lags catches up before it serves a head or entries', async () => {
  log.head = (confirmed) => range(2, confirmed ? 8 : 5);
  expect(await jsonAt(HEAD)).toMatchObject({ entries: 6 });
  expect(await bytesAt(ENTRIES)).toEqual(requested);
});

test('a node without a leader serves a range only if it has the last entry', async () => {
  let last = 5;
  log.head = (confirmed) =>
    confirmed ? Promise.reject(new RequestError('NO_LEADER', 'no leader')) : range(2, last);
  expect(await jsonAt(ENTRIES)).toMatchObject({ code: 'NO_LEADER' });
  last = 6;
  expect(await bytesAt(ENTRIES)).toEqual(requested);
});

test('a head has receipts only if they are requested', async () => {
  expect(await jsonAt(HEAD)).not.toHaveProperty('receipts');
  expect(await jsonAt(HEAD_WITH_RECEIPTS)).toMatchObject({ receipts: receipts.bytes.toString('base64') });
});

test('a head fails with TRIMMED if a trim comes while its receipts are read', async () => {
  log.receipts = () => {
    log.head = () => range(3, 8);
    return Promise.resolve(null);
  };
  expect(await jsonAt(HEAD_WITH_RECEIPTS)).toMatchObject({ code: 'TRIMMED', floor: 3 });
});

test('entries in a segment are read from its file, up to the end of the range', async () => {
  const read = jest.spyOn(log, 'read');
  log.locate = () => Promise.resolve(writeSegment());
  expect(await bytesAt(ENTRIES)).toEqual(requested);
  expect(read).not.toHaveBeenCalled();
});

test('entries whose file a trim removes after they were located fail with TRIMMED', async () => {
  const extents = [{ ...writeSegment(), name: 'removed' }];
  log.locate = () => Promise.resolve(extents.pop() ?? null);
  log.read = () => Promise.reject(new TrimmedError(7));
  expect(await jsonAt(ENTRIES)).toMatchObject({ code: 'TRIMMED', floor: 7 });
});

test('entries whose file is missing without a trim fail with INTERNAL', async () => {
  const extent = { ...writeSegment(), name: 'missing' };
  log.locate = () => Promise.resolve({ ...extent });
  expect(await jsonAt(ENTRIES)).toMatchObject({ code: 'INTERNAL' });
});

test('entries whose file an erasure replaces after they were located are read through the store', async () => {
  log.locate = () => Promise.resolve({ ...writeSegment(), skipped: 0, isReplaced: () => true });
  expect(await bytesAt(ENTRIES)).toEqual(requested);
});

test('a head says that the cluster has erasures, and that the node is not done', async () => {
  const flags = { hasErasures: true, isErasing: true } as const;
  log.head = () => range(2, 8).then((found) => found && { ...found, ...flags });
  expect(await jsonAt(HEAD)).toMatchObject(flags);
});

test.each([HEAD, ENTRIES])('the response to %s may not be stored by a proxy', async (path) => {
  expect((await server.fetch(path)).headers.get('cache-control')).toBe('no-store');
});

test.each([HEAD, ENTRIES])(
  'a request for %s is refused if its token is revoked while it waits',
  async (path) => {
    log.head = async () => {
      writeTokens(server.tokensFile, ['read']);
      await until(
        60_000,
        'the token is revoked',
        async () => (await server.fetch('/v1/info')).status === 401 || undefined,
      );
      return range(2, 8);
    };
    expect((await server.fetch(path)).status).toBe(401);
  },
);

test('more responses than the memory budget holds are served one after another', async () => {
  for (let round = 0; round < 20; round++) {
    expect(await jsonAt(HEAD_WITH_RECEIPTS)).toHaveProperty('receipts');
    expect(await bytesAt(ENTRIES)).toEqual(requested);
  }
});

test('a request for entries waits while heads with receipts hold the whole memory budget', async () => {
  const count = BACKUP_MEMORY_BYTES_MAX / BACKUP_RESPONSE_BYTES_MAX;
  const held: ((receipts: null) => void)[] = [];
  log.receipts = () => new Promise((resolve) => held.push(resolve));
  const heads = Array.from({ length: count }, () => jsonAt(HEAD_WITH_RECEIPTS));
  while (held.length < count) await new Promise(setImmediate);
  const take = jest.spyOn(MemoryBudget.prototype, 'take');
  const read = jest.spyOn(log, 'read');
  const page = bytesAt(ENTRIES);
  while (take.mock.calls.length + read.mock.calls.length === 0) await new Promise(setImmediate);
  expect(await jsonAt(HEAD)).toMatchObject({ entries: 6 });
  expect(read).not.toHaveBeenCalled();
  for (const resolve of held) resolve(null);
  expect(await page).toEqual(requested);
  await Promise.all(heads);
});
