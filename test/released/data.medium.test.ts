import { chmodSync, cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readConfig } from '../../src';
import { BackupReader } from '../../src/backup/BackupReader';
import { restoreBackup } from '../../src/backup/restoreBackup';
import { entryHashHex, entryIdentity, toLogEntry, EntryKind, type LogEntry } from '../../src/entry/Entry';
import { LocalLog } from '../../src/mokka/log/LocalLog';
import { LOG_LIMITS } from '../../src/mokka/context';
import { DurableLogStore } from '../../src/storage/durable/DurableLogStore';
import { verifyStore } from '../../src/storage/durable/verifyStore';
import { lastIndex } from '../../src/storage/storeRules';
import { MOKKA_CLUSTER } from '../support/processes/programs';
import { runToEnd } from '../support/processes/StartedProgram';
import { BACKUPS, DIRECTORIES } from './levelSamples';
import {
  answeredLogs,
  CLUSTER_ID,
  KEYS,
  keysOf,
  MANIFEST,
  newFolder,
  ownerOf,
  sample,
  unpack,
} from './samples';

/** Data of releases open whole with today's code. They are of 0.2.0 where a test names no release. */

const MEMBERS = [0, 1, 2];
const IDENTITY = '90673659fd45d7920fc26b8fe41dc58f';

/** The push that http.json made with the Idempotency-Key order-17. */
const NAMED_PUSH = { id: { session: 'bbd457f83be57f31', nonce: 0 }, log: 305 };

function openNode(folder: string, index: number): Promise<DurableLogStore> {
  return DurableLogStore.open({ directory: join(folder, `node-${index}`), ...ownerOf(index) });
}

/** Every log that a store holds, as people see it. */
function logsIn(store: DurableLogStore): LogEntry[] {
  const entries = store.read(store.floor.index + 1, Infinity, Infinity);
  return entries.filter(({ kind }) => kind === EntryKind.Log).map(toLogEntry);
}

/** The index of the log that a push made, as a node knows it after a start. */
function logOfPush(store: DurableLogStore, id: { session: string; nonce: number }): number | undefined {
  const log = new LocalLog(
    store,
    () => '',
    LOG_LIMITS,
    () => undefined,
  );
  while (!log.readBack.remembersAll) log.readBack.rememberOlder();
  const found = log.pushes.find(id);
  return found === undefined ? undefined : log.logNumberAt(found);
}

describe.each([
  { state: 'stopped', logs: 307, committed: 307, term: 3 },
  { state: 'killed', logs: 532, committed: 332, term: 4 },
] as const)('nodes that were $state', ({ state, logs, committed, term }) => {
  test('open with their logs, floor, term, identity and remembered pushes', async () => {
    const folder = unpack(`${state}.tar.gz`);
    for (const index of MEMBERS) {
      const store = await openNode(folder, index);
      const held = logsIn(store);
      expect({ ...store.hardState, votedFor: null }).toEqual({ term, votedFor: null });
      expect(KEYS.map(({ publicKey }) => publicKey)).toContain(store.hardState.votedFor);
      expect([store.membership, store.identity]).toEqual(['voter', IDENTITY]);
      expect([store.floor.logNumber, held[0]?.index, held.at(-1)?.index]).toEqual([25, 26, logs]);
      expect(store.entryAt(store.commitIndex)?.logNumber).toBeGreaterThanOrEqual(committed);
      expect(held[MANIFEST.stopped.logs - 26]?.hash).toBe(MANIFEST.stopped.head);
      const answered = answeredLogs().filter((log) => log.index > 25);
      expect(answered.length).toBeGreaterThan(5);
      for (const log of answered) expect(held[log.index - 26]).toEqual(log);
      expect(logOfPush(store, NAMED_PUSH.id)).toBe(NAMED_PUSH.log);
      store.close();
    }
  });

  test('verify with the same result as in that release', async () => {
    const folder = unpack(`${state}.tar.gz`);
    for (const index of MEMBERS) {
      const {
        entries,
        logs: kept,
        floor,
        bytes,
        headHash,
      } = await verifyStore([join(folder, `node-${index}`)], () => undefined);
      const whole = `whole: ${entries} entries, ${kept} of them logs`;
      const which = `(${floor.logNumber + 1} to ${logs}, trimmed up to ${floor.logNumber})`;
      expect([`${whole} ${which}, ${bytes.toLocaleString('en')} bytes`, `head hash ${headHash}`]).toEqual(
        MANIFEST[state].verify[`node-${index}`],
      );
    }
  });
});

test('the command verify prints the same output as release 0.2.0', async () => {
  const command = [process.execPath, ...MOKKA_CLUSTER, 'verify', join(unpack('killed.tar.gz'), 'node-0')];
  const stdout = `${MANIFEST.killed.verify['node-0']?.join('\n')}\n`;
  expect(await runToEnd(command)).toEqual({ status: 0, signal: null, stdout, stderr: '' });
});

describe.each([
  { name: 'whole', floor: 0, logs: 291, entries: 294 },
  { name: 'trimmed', floor: 20, logs: 300, entries: 283 },
])('the backup $name.backup', ({ name, floor, logs, entries }) => {
  const file = sample(`${name}.backup`);

  test.each([
    ['another cluster', { clusterId: 'c1'.repeat(32), publicKey: 'ab'.repeat(65) }, false],
    ['the same one', ownerOf(2), true],
  ])('is restored whole for a member of %s', async (_, owner, sameCluster) => {
    const directory = join(newFolder(), 'node-2');
    const head = await restoreBackup({ file, directory, owner, sameCluster });
    expect(head).toMatchObject({ clusterId: CLUSTER_ID, entries, logs: logs - floor, identity: IDENTITY });
    const store = await DurableLogStore.open({ directory, ...owner });
    const held = logsIn(store);
    expect([store.floor.logNumber, held[0]?.index, held.at(-1)?.index]).toEqual([floor, floor + 1, logs]);
    expect(store.commitIndex).toBe(lastIndex(store));
    expect(store.last === null ? null : entryHashHex(store.last)).toBe(head.headHash);
    for (const log of answeredLogs().filter(({ index }) => index > floor && index <= logs))
      expect(held[log.index - floor - 1]).toEqual(log);
    store.close();
  });

  test('is refused for its own cluster without sameCluster', async () => {
    const restoring = restoreBackup({
      file,
      directory: join(newFolder(), 'node-0'),
      owner: ownerOf(0),
      sameCluster: false,
    });
    await expect(restoring).rejects.toMatchObject({ code: 'SAME_CLUSTER' });
  });
});

test('a whole backup begins with the entry that names the cluster', () => {
  const reader = BackupReader.open(sample('whole.backup'));
  const [first] = [...reader.pages(Infinity)].flat();
  reader.close();
  expect(first === undefined ? null : entryIdentity(first)).toBe(IDENTITY);
});

test('a backup of release 0.1.0 is restored whole', async () => {
  const directory = join(newFolder(), 'node-0');
  const file = join(__dirname, 'ca35129', 'whole.backup');
  const head = await restoreBackup({ file, directory, owner: ownerOf(0), sameCluster: false });
  expect(head).toMatchObject({
    entries: 102,
    logs: 100,
    headHash: '3f61b9d860cdf597edc12741d48fe08bcf4196e437dfa2185d7b32037b81d9a2',
  });
  const store = await DurableLogStore.open({ directory, ...ownerOf(0) });
  const lines = readFileSync(join(__dirname, 'ca35129', 'format-3-stopped.json'), 'utf8')
    .trim()
    .split('\n');
  expect(logsIn(store)).toEqual(lines.map((line) => JSON.parse(line) as LogEntry));
  store.close();
});

test.each(DIRECTORIES)(
  'the nodes in %s of 0.3.0 open with their logs, receipts, level and members',
  async (name, held) => {
    const folder = unpack(name, newFolder(), '0.3.0');
    for (const [node, { entries, head }] of Object.entries(held.nodes)) {
      const directory = join(folder, `node-${node}`);
      expect(await verifyStore([directory], () => undefined)).toMatchObject({ entries, headHash: head });
      const store = await DurableLogStore.open({ directory, ...ownerOf(Number(node), '0.3.0') });
      expect(logsIn(store)).toHaveLength(held.logs);
      expect(logsIn(store).at(-1)).toMatchObject({ index: held.lastLog, hash: held.lastLogHash });
      expect([store.level, store.identity, store.receipts.first]).toEqual([
        held.level,
        held.identity ?? null,
        1,
      ]);
      expect(store.memberRegister?.members.map(({ number }) => number)).toEqual(
        held.level === 0 ? undefined : [0, 1, 3],
      );
      store.close();
    }
  },
);

test.each(BACKUPS)('%s of 0.3.0 is restored with its logs and receipts', async (name, held) => {
  const directory = join(newFolder(), 'node-0');
  const owner = ownerOf(0, '0.3.0');
  const head = await restoreBackup({ file: sample(name, '0.3.0'), directory, owner, sameCluster: true });
  expect(head).toMatchObject({ entries: held.entries, logs: held.logs, headHash: held.head });
  const store = await DurableLogStore.open({ directory, ...owner });
  expect([store.floor.logNumber, store.receipts.first]).toEqual([held.floor, 1]);
  expect(logsIn(store).at(-1)).toMatchObject({ index: held.lastLog, hash: held.lastLogHash });
  store.close();
});

test.each([
  { version: '0.2.0', name: 'cluster-http.json', port: 35710 },
  { version: '0.8.0', name: 'cluster.json', port: 27490 },
] as const)('$name of $version is read with its members, key and HTTP port', ({ version, name, port }) => {
  const folder = newFolder();
  cpSync(sample('cluster', version), folder, { recursive: true });
  for (const file of readdirSync(folder)) chmodSync(join(folder, file), 0o600);
  expect(readConfig({ CLUSTER_CONFIG: join(folder, name), INDEX: '0', DATA_DIR: newFolder() })).toMatchObject(
    {
      members: MEMBERS.map((index) => ({ publicKey: keysOf(index, version).publicKey })),
      keys: keysOf(0, version),
      http: { port },
    },
  );
});
