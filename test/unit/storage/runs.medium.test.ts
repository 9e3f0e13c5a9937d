import { InvariantError } from '../../../src/shared/errors';
import { framedBytes } from '../../../src/entry/entryFrames';
import { RUN_BYTES_MAX } from '../../../src/entry/run';
import { TRANSACTION_BYTES_MAX, TRANSACTION_LOGS_MAX } from '../../../src/shared/limits';
import { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { TRANSACTIONS_LEVEL, type LogStore, ERASURE_LEVEL } from '../../../src/storage/LogStore';
import { MemoryLogStore } from '../../../src/storage/MemoryLogStore';
import { STORE_LIMITS } from '../../../src/storage/StoreLimits';
import { pointOf } from '../../support/storage/backupFixture';
import { CrashingDisk } from '../../support/storage/CrashingDisk';
import { buildLog, empty, logs, runSpecs } from '../../support/storage/logFixture';
import { openOn, SMALL_STEPS } from '../../support/storage/openOn';
import { OWNER } from '../../support/storage/owner';
import { temporaryFolder } from '../../support/temporaryFolder';
import { buildErased, contentOf } from '../../../src/entry/Entry';

/** How stores keep the entries of transactions. */

const LIMITS = { ...STORE_LIMITS, ...SMALL_STEPS, JOURNAL_BYTES: 10_240, SEGMENT_BYTES: 2000 };

function ready<Store extends LogStore>(store: Store, level = TRANSACTIONS_LEVEL): Store {
  store.setMembership('voter');
  store.setLevel?.(level);
  return store;
}

describe.each([
  ['MemoryLogStore', (): LogStore => new MemoryLogStore()],
  ['DurableLogStore', (): LogStore => openOn(new CrashingDisk(), LIMITS)],
])('%s', (_, open) => {
  const log = buildLog([empty(1), ...runSpecs(3), ...logs(1)]);

  test('says that it keeps runs', () => {
    expect(open().keepsRuns).toBe(true);
  });

  test.each([
    ['entries that end inside a run', log.slice(0, 3), 0],
    ['a commitIndex inside a run', log, 3],
    ['a run without its end', buildLog([...runSpecs(3).slice(0, 2), ...logs(1)]), 0],
    ['a run without its beginning', buildLog([empty(1), ...runSpecs(3).slice(1)]), 0],
    ['a run without its middle', buildLog(runSpecs(3).toSpliced(1, 1)), 0],
    ['a run of two terms', buildLog([...runSpecs(2).slice(0, 1), ...runSpecs(2, 2).slice(1)]), 0],
  ])('refuses %s, and writes nothing', (_, entries, commitIndex) => {
    const store = ready(open());
    expect(() => store.append(entries, commitIndex)).toThrow(InvariantError);
    expect(store.last).toBeNull();
  });

  test('refuses to commit or replace a part of a stored run', () => {
    const store = ready(open());
    store.append(log, 1);
    expect(() => store.append([], 2)).toThrow('inside a run');
    expect(() => store.append(buildLog([empty(2)], store.entryAt(3)), 1)).toThrow('lacks its end');
    store.append(buildLog([empty(2)], store.entryAt(1)), 2);
    expect(store.last?.index).toBe(2);
  });

  test.each([
    ['a run', log],
    ['a put with a TTL', buildLog(logs(1).map((spec) => ({ ...spec, kv: 'put' as const, ttlMs: 1000 })))],
  ])('refuses %s below the level of transactions', (_, entries) => {
    const store = ready(open(), TRANSACTIONS_LEVEL - 1);
    expect(() => store.append(entries, 0)).toThrow('a run or a TTL at level 2');
  });

  test.each([
    [1, 1],
    [2, 4],
    [3, 4],
    [4, 4],
  ])('that begins after entry %i has %i committed: the rest of the floor’s run', (floor, commitIndex) => {
    const store = ready(open());
    store.beginAt(pointOf(log, floor), log.slice(floor));
    expect([store.floor.index, store.commitIndex]).toEqual([floor, commitIndex]);
  });
});

test('a subclass of MemoryLogStore with its own append or beginAt keeps runs only if it says so', () => {
  class Named extends MemoryLogStore {}
  class Appending extends MemoryLogStore {
    override append(...call: Parameters<LogStore['append']>): void {
      super.append(...call);
    }
  }
  class Beginning extends MemoryLogStore {
    override beginAt(...call: Parameters<LogStore['beginAt']>): void {
      super.beginAt(...call);
    }
  }
  class Promising extends Appending {
    override readonly keepsRuns = true;
  }
  const keeps = [Named, Appending, Beginning, Promising].map((Store) => new Store().keepsRuns);
  expect(keeps).toEqual([true, false, false, true]);
});

describe('a crash at any write', () => {
  // A record has room for 5 KiB. The runs end at 6, 18 and 24, and the second one is longer than that.
  const log = buildLog([6, 12, 6].flatMap((count) => runSpecs(count, 1, 450)));

  /** The floor, commitIndex and last index that the crashes leave, each once. */
  function outcomesOf(write: (store: LogStore) => void): string[] {
    const outcomes = new Set<string>();
    for (let steps = 0, total = 0; steps <= total; steps++) {
      const disk = new CrashingDisk();
      const store = ready(openOn(disk, LIMITS));
      disk.settle();
      write(store);
      total = disk.unsettled;
      const { floor, commitIndex, last } = openOn(disk.kill(steps), LIMITS);
      outcomes.add(`${floor.index} ${commitIndex} ${last?.index ?? 0}`);
    }
    return [...outcomes];
  }

  test('of an append of several records leaves only whole runs', () => {
    expect(outcomesOf((store) => store.append(log, 18))).toEqual(['0 0 0', '0 0 6', '0 0 18', '0 18 24']);
  });

  test('of a log that begins inside a run leaves all of its rest committed, or nothing', () => {
    const outcomes = outcomesOf((store) => store.beginAt(pointOf(log, 7), log.slice(7)));
    expect(outcomes).toEqual(['0 0 0', '7 18 18', '7 18 24']);
  });
});

test('the largest runs fit into the journal, also at the beginning of a log and while none is committed', async () => {
  const largest = runSpecs(
    TRANSACTION_LOGS_MAX,
    1,
    TRANSACTION_BYTES_MAX / TRANSACTION_LOGS_MAX - 'key'.length,
  );
  // The checksum of an erased entry is longer than a TTL. These keep their values, and so reach the bound.
  const log = buildLog([empty(1), ...largest, ...largest, ...largest]).map((entry, at) =>
    at === 0 ? entry : buildErased(entry, contentOf(entry.bytes), null),
  );
  expect(framedBytes(log.slice(1))).toBe(3 * RUN_BYTES_MAX);
  const options = { directory: temporaryFolder(), ...OWNER };
  const store = ready(await DurableLogStore.open(options));
  store.setLevel(ERASURE_LEVEL);
  store.beginAt(pointOf(log, 1), log.slice(1));
  store.close();
  const reopened = await DurableLogStore.open(options);
  expect(reopened.last?.index).toBe(log.length);
  reopened.close();
});

test('a segment with a run needs release 0.6.0, also if a put follows the run', () => {
  const disk = new CrashingDisk();
  const store = ready(openOn(disk, LIMITS));
  const log = buildLog([...runSpecs(2), { term: 1, kv: 'put' }, ...logs(60, 1, 450)]);
  for (const entries of [log.slice(0, 3), ...log.slice(3).map((entry) => [entry])])
    store.append(entries, entries.at(-1)?.index ?? 0);
  disk.settle();
  store.close();
  const texts = disk
    .allNames()
    .filter((name) => name !== 'marker.json')
    .map((name) => disk.bytesOf(name).toString('latin1'));
  expect(texts.join().match(/"needs":"[^"]*"/g)).toEqual(['"needs":"0.6.0"']);
});

test.each([
  [1, 7, '0.3.0'],
  [2, 8, '0.5.0'],
  [3, 9, '0.6.0'],
])('at level %i the marker has format %i, and needs %s', (level, format, needs) => {
  const disk = new CrashingDisk();
  ready(openOn(disk, LIMITS), level).close();
  expect(JSON.parse(disk.bytesOf('marker.json').toString())).toMatchObject({ format, needs });
  expect(openOn(disk, LIMITS).level).toBe(level);
});
