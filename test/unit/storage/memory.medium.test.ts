import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { toLogEntry } from '../../../src/entry/Entry';
import { GENESIS_HASH } from '../../../src/entry/LogPoint';
import { RECEIPT_BYTES, Receipts } from '../../../src/entry/Receipts';
import { MemoryLogStore, type EarlierSnapshot } from '../../../src/storage/MemoryLogStore';
import { RECEIPTS_MAX } from '../../../src/storage/StoreLimits';
import { LoneNode } from '../mokka/LoneNode';
import { asVoter, append, make } from './calls';
import { buildLog, logs } from '../../support/storage/logFixture';
import { logStoreSuite } from './logStoreSuite';

logStoreSuite('MemoryLogStore', () => {
  let store = new MemoryLogStore();
  return {
    open: () => Promise.resolve((store = MemoryLogStore.from(store.snapshot()))),
    callAndCrash: (calls) => {
      store = MemoryLogStore.from(store.snapshot());
      for (const call of calls) make(store, call);
      return Promise.resolve();
    },
  };
});

test('a snapshot does not change with its store', () => {
  const store = new MemoryLogStore();
  make(store, asVoter);
  make(store, append(buildLog(logs(3)), 1));
  const snapshot = store.snapshot();
  make(store, append(buildLog(logs(1, 2), store.entryAt(1)), 2));
  const restarted = MemoryLogStore.from(snapshot);
  expect(restarted.last?.index).toBe(3);
  expect(restarted.commitIndex).toBe(1);
});

test('a snapshot cut to a prefix gives a store that has lost its last writes', () => {
  const store = new MemoryLogStore();
  make(store, asVoter);
  make(store, append(buildLog(logs(5)), 1));
  const snapshot = store.snapshot();
  const restarted = MemoryLogStore.from({ ...snapshot, entries: snapshot.entries.slice(0, 2) });
  expect(restarted.last?.index).toBe(2);
  expect(restarted.indexOfLog(3)).toBeNull();
});

describe('a snapshot of 0.1.0', () => {
  const file = join(__dirname, '..', '..', 'released', 'ca35129', 'snapshot.json');
  const snapshot = JSON.parse(readFileSync(file, 'utf8'), (name, value: unknown) =>
    name === 'bytes' ? Buffer.from(value as string, 'hex') : value,
  ) as EarlierSnapshot;

  test('has the same logs under the same numbers', () => {
    const store = MemoryLogStore.from(snapshot);
    expect([store.hardState, store.membership, store.commitIndex]).toEqual([
      snapshot.hardState,
      snapshot.membership,
      snapshot.commitIndex,
    ]);
    const logs = [1, 2, 3, 4].map((logNumber) => store.entryAt(store.indexOfLog(logNumber) ?? 0));
    expect(logs.map((entry) => entry && toLogEntry(entry))).toMatchObject([
      { index: 1, term: 1, log: { key: 'key', value: { value: 'one', nonce: 7 } } },
      { index: 2, term: 1, hash: '9a958bee0c8fdde77fe115927e2c3731090b21cebf9b32e4759cffb93befefe6' },
      { index: 3, term: 2 },
      { index: 4, term: 2, log: { key: 'key', value: { value: 'zwei ß', nonce: 10 } } },
    ]);
  });

  test('serves a node that appends to it and trims it', async () => {
    const node = new LoneNode(1, MemoryLogStore.from(snapshot));
    node.connect();
    expect(await node.logApi.push('key', { value: 'five' })).toMatchObject({ index: 5, term: 3 });
    expect(await node.trim(3)).toEqual({ floor: 3 });
    expect(await node.getDb().getEntry().get(4)).toMatchObject({ log: { value: { value: 'zwei ß' } } });
    await node.disconnect();
  });

  test('may be that of a store that was never used', () => {
    const hardState = { term: 0, votedFor: null };
    const store = MemoryLogStore.from({ hardState, membership: 'none', commitIndex: 0, entries: [] });
    expect([store.last, store.floor.index, store.identity]).toEqual([null, 0, null]);
  });
});

test('a trim drops the receipts beyond the limit', () => {
  const store = new MemoryLogStore();
  make(store, asVoter);
  const bytes = Buffer.from(Receipts.of(buildLog(logs(1)), GENESIS_HASH).bytes);
  const full = Receipts.decode(Buffer.concat([bytes, Buffer.alloc((RECEIPTS_MAX - 1) * RECEIPT_BYTES)]));
  const floor = { index: RECEIPTS_MAX, term: 1, logNumber: RECEIPTS_MAX, bytes: full.lastHash };
  const entries = buildLog(logs(3), floor);
  store.beginAt(floor, entries, full);
  store.append([], RECEIPTS_MAX + 3);
  store.trimTo(entries[1] ?? floor);
  expect(store.receipts.first).toBe(3);
});
