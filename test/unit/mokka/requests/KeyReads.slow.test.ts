import * as fc from 'fast-check';
import {
  KEY_PAGES_MAX,
  KEY_READS_MAX,
  KEY_STEP_ENTRIES,
  KEY_STEPS_A_TURN,
  LIST_BYTES_MAX,
} from '../../../../src/limits/reads';
import {
  FILTERED_PAGE_MS_MAX,
  SCAN_TURN_ENTRIES_MAX,
  KeyReads,
  type SearchedLogs,
} from '../../../../src/mokka/requests/KeyReads';
import { EntryKind, hasKey, logParts, type Entry } from '../../../../src/entry/Entry';
import type { LogPoint } from '../../../../src/entry/LogPoint';
import { searchForwards, type KeyFilter, type Selected } from '../../../../src/mokka/requests/keyFilter';
import { firstOfKey } from '../../../../src/storage/firstOfKey';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { allCandidates } from '../../../support/fakes/allCandidates';
import { buildLog, empty, KEYS, logs, type EntrySpec } from '../../../support/storage/logFixture';

/** A node that knows of some of its entries to be committed, and of all once the leader was asked. */
class FakeLogs implements SearchedLogs {
  readonly store = new MemoryLogStore();
  readonly candidates = allCandidates;
  confirmations = 0;
  turns = 0;
  stepsInTurn = 0;
  mostSteps = 0;
  failure: Error | null = null;
  private committed: number;

  constructor(
    specs: readonly EntrySpec[],
    private readonly all: number,
    known = all,
  ) {
    this.store.setMembership('voter');
    this.store.append(buildLog(specs), 0);
    this.committed = known;
  }

  confirmed(): Promise<void> {
    this.confirmations++;
    this.committed = this.all;
    return this.failure === null ? Promise.resolve() : Promise.reject(this.failure);
  }

  turn(): Promise<void> {
    this.turns++;
    this.stepsInTurn = 0;
    return new Promise((resolve) => setImmediate(resolve));
  }

  get floor(): LogPoint {
    return this.store.floor;
  }

  trimTo(index: number): void {
    const floor = this.store.entryAt(index);
    if (floor === null) throw new Error(`no entry ${index}`);
    this.store.append([], this.committed);
    this.store.trimTo(floor);
  }

  /** More is committed. */
  add(specs: readonly EntrySpec[]): void {
    this.store.append(buildLog(specs, this.store.last), this.committed);
    this.committed += specs.length;
  }

  get committedLogNumber(): number {
    return this.store.entryAt(this.committed)?.logNumber ?? 0;
  }

  entryIndexOf(logNumber: number): number {
    if (logNumber <= this.floor.logNumber) return this.floor.index + 1;
    const index = logNumber > this.committedLogNumber ? null : this.store.indexOfLog(logNumber);
    return index ?? this.committed + 1;
  }

  readFrom(logNumber: number, maxBytes: number, maxCount: number): Entry[] {
    const read = this.store.read(this.entryIndexOf(logNumber), maxBytes, maxCount);
    return read.filter(({ index, kind }) => index <= this.committed && kind === EntryKind.Log);
  }

  readOfKey(key: Buffer, logNumber: number): Selected {
    if (logNumber > this.committedLogNumber) return { entries: [], next: logNumber };
    const log = {
      firstOfKey: (bytes: Buffer, from: number) => {
        this.mostSteps = Math.max(this.mostSteps, ++this.stepsInTurn);
        return firstOfKey(this.store, bytes, from);
      },
      logNumberAt: (index: number) => this.store.entryAt(index)?.logNumber ?? 0,
    };
    return searchForwards(log, key, this.entryIndexOf(logNumber), this.committed);
  }

  lastOfKey(key: Buffer, below: number): Entry | number {
    this.mostSteps = Math.max(this.mostSteps, ++this.stepsInTurn);
    return this.store.lastOfKey(key, Math.min(below, this.committed + 1));
  }
}

const numbersOf = ({ entries }: { entries: readonly Entry[] }): number[] =>
  entries.map(({ logNumber }) => logNumber);

test('latest returns the key’s last log that is committed after the leader’s confirmation', async () => {
  const node = new FakeLogs(
    [empty(1), { term: 1, key: 'a' }, ...logs(3), { term: 1, key: 'a' }, ...logs(2)],
    6,
    2,
  );
  const reads = new KeyReads(node);
  expect((await reads.latest('a'))?.logNumber).toBe(5);
  expect((await reads.latest('key'))?.logNumber).toBe(4);
  expect(await reads.latest('none')).toBeNull();
  expect(node.confirmations).toBe(3);
});

test('latestAsOf asks the leader first, and its index is from before the logs that come during the search', async () => {
  const long = logs(100 * KEY_STEPS_A_TURN);
  const node = new FakeLogs([{ term: 1, key: 'a' }, ...long], long.length + 1, 0);
  jest.spyOn(node, 'turn').mockImplementation(() => {
    node.add([{ term: 1, key: 'a' }]);
    return Promise.resolve();
  });
  const latest = await new KeyReads(node).latestAsOf('a');
  expect(latest).toMatchObject({ found: { logNumber: 1 }, index: long.length + 1 });
  expect(node.committedLogNumber).toBeGreaterThan(latest.index);
});

test('trimmed logs are not found, and a key without a later log is reported as TRIMMED', async () => {
  const node = new FakeLogs([empty(1), { term: 1, key: 'a' }, ...logs(40), { term: 1, key: 'b' }], 43);
  const reads = new KeyReads(node);
  node.trimTo(20);
  await expect(reads.latest('a')).rejects.toMatchObject({ code: 'TRIMMED', floor: 19 });
  expect((await reads.latest('b'))?.logNumber).toBe(42);
  const page = await reads.history('key', { before: 22 });
  expect([numbersOf(page), page.next, page.floor]).toEqual([[21, 20], null, 19]);
  for (const before of [10, 19, 20])
    await expect(reads.history('key', { before })).rejects.toMatchObject({ code: 'TRIMMED', floor: 19 });
  await expect(reads.history('a')).rejects.toMatchObject({ code: 'TRIMMED', floor: 19 });
});

test.each([{ before: undefined }, { before: 1_000_000 }])(
  'a log that comes while a trim removes the one before it is found, however often that happens (%p)',
  async (options) => {
    const long = logs(100 * KEY_STEPS_A_TURN);
    const node = new FakeLogs([{ term: 1, key: 'a' }, ...long], long.length + 1);
    const reads = new KeyReads(node);
    const turn = node.turn.bind(node);
    let trims = 0;
    node.turn = async () => {
      await turn();
      if (node.turns !== 3 && node.turns !== 5) return;
      // The key has a log after the floor all the time.
      const { index } = node.store.last ?? { index: 0 };
      node.add([{ term: 1, key: 'a' }, ...long]);
      node.trimTo(index);
      trims++;
    };
    const page = await reads.history('a', options.before === undefined ? {} : options);
    expect(trims).toBe(2);
    expect(numbersOf(page)).toEqual([2 * long.length + 3]);
    expect(page.next).toBeNull();
  },
);

test('pages end at the floor as at the first log, and a page whose rest is trimmed meanwhile is TRIMMED', async () => {
  const node = new FakeLogs([empty(1), ...logs(4), { term: 1, key: 'a' }, ...logs(2)], 8);
  const reads = new KeyReads(node);
  const page = await reads.history('key', { limit: 2 });
  expect([numbersOf(page), page.next]).toEqual([[7, 6], 6]);
  node.trimTo(3);
  const rest = await reads.history('key', { limit: 2, before: 6 });
  expect([numbersOf(rest), rest.next]).toEqual([[4, 3], null]);
  expect(numbersOf(await reads.history('a', { before: 5 }))).toEqual([]);
  node.trimTo(7);
  await expect(reads.history('key', { before: 6 })).rejects.toMatchObject({ code: 'TRIMMED', floor: 6 });
});

test('a history goes on in pages, and asks the leader for the end of the log alone', async () => {
  const specs = Array.from({ length: 100 }, (_, at) => ({ term: 1, key: at % 3 === 0 ? 'a' : 'b' }));
  const node = new FakeLogs([empty(1), ...specs], 101);
  const reads = new KeyReads(node);
  const seen: number[] = [];
  for (let before: number | null | undefined = undefined; before !== null;) {
    const page = await reads.history('a', { limit: 7, ...(before === undefined ? {} : { before }) });
    seen.push(...numbersOf(page));
    before = page.next;
  }
  expect(seen).toEqual(specs.flatMap(({ key }, at) => (key === 'a' ? [at + 1] : [])).reverse());
  expect(node.confirmations).toBe(1);
  expect(numbersOf(await reads.history('a', { before: 1 }))).toEqual([]);
  expect(numbersOf(await reads.history('a', { before: 1000, limit: 1 }))).toEqual([100]);
  expect(node.confirmations).toBe(2);
});

test('few pages are collected at a time; each waiting read gets its own, and a failure frees its slot', async () => {
  const keys = Array.from({ length: 3 * KEY_PAGES_MAX }, (_, at) => `key ${at}`);
  const specs = Array.from({ length: 3 * KEY_STEPS_A_TURN }, () => keys.map((key) => ({ term: 1, key })));
  const node = new FakeLogs(specs.flat(), specs.flat().length);
  const reads = new KeyReads(node);
  const find = node.lastOfKey.bind(node);
  const begun = new Set<string>();
  let ended = 0;
  let most = 0;
  node.lastOfKey = (key, below) => {
    begun.add(key.toString());
    most = Math.max(most, begun.size - ended);
    return find(key, below);
  };
  const pages = await Promise.all(
    keys.map(async (key) => {
      const page = await reads.history(key);
      ended++;
      return page.entries.length;
    }),
  );
  expect(new Set(pages)).toEqual(new Set([specs.length]));
  expect(most).toBeLessThanOrEqual(KEY_PAGES_MAX + 1);
  node.lastOfKey = () => {
    throw new Error('damaged');
  };
  for (const key of keys) await expect(reads.history(key)).rejects.toThrow('damaged');
  node.lastOfKey = find;
  expect((await reads.history('key 0')).entries).toHaveLength(specs.length);
});

test('whatever the text of a key, its logs alone are found', async () => {
  const reads = new KeyReads(
    new FakeLogs(
      KEYS.map((key) => ({ term: 1, key })),
      KEYS.length,
    ),
  );
  for (const key of KEYS) {
    const { entries, next } = await reads.history(key);
    expect([entries.length, next]).toEqual([1, null]);
    expect(entries.every((entry) => hasKey(entry, Buffer.from(key)))).toBe(true);
  }
});

test('a long search takes its turn with others, few steps in each', async () => {
  const node = new FakeLogs(logs(2000), 2000);
  expect(await new KeyReads(node).latest('none')).toBeNull();
  expect(node.turns).toBeGreaterThan(5);
  expect(node.mostSteps).toBe(KEY_STEPS_A_TURN);
});

test('a page has at most a mebibyte, but one log at least; long logs are few in a turn', async () => {
  const node = new FakeLogs([...logs(3, 1, LIST_BYTES_MAX / 2), ...logs(1, 1, LIST_BYTES_MAX)], 4);
  const reads = new KeyReads(node);
  const first = await reads.history('key');
  expect([numbersOf(first), first.next]).toEqual([[4], 4]);
  const second = await reads.history('key', { before: 4 });
  expect([numbersOf(second), second.next]).toEqual([[3], 3]);
  expect(node.mostSteps).toBeLessThan(3);
});

test('reads beyond the limit are refused, and a read that fails frees its slot', async () => {
  const node = new FakeLogs(logs(1), 1);
  const reads = new KeyReads(node);
  node.failure = new Error('no leader');
  const failing = Array.from({ length: KEY_READS_MAX }, () => reads.latest('key'));
  await expect(reads.latest('key')).rejects.toMatchObject({ code: 'BUSY' });
  for (const each of await Promise.allSettled(failing)) expect(each.status).toBe('rejected');
  node.failure = null;
  expect((await reads.latest('key'))?.logNumber).toBe(1);
});

test.each<[string, string, unknown]>([
  ['BAD_ARGUMENT', '', {}],
  ['BAD_ARGUMENT', '\ud800', {}],
  ['TOO_LARGE', 'k'.repeat(1025), {}],
  ['BAD_ARGUMENT', 7 as unknown as string, {}],
  ['BAD_ARGUMENT', 'key', null],
  ['BAD_ARGUMENT', 'key', { limit: 0 }],
  ['BAD_ARGUMENT', 'key', { limit: 1001 }],
  ['BAD_ARGUMENT', 'key', { before: 0 }],
  ['BAD_ARGUMENT', 'key', { before: '7' }],
])('%s for the key %p and %p', async (code, key, options) => {
  const reads = new KeyReads(new FakeLogs(logs(1), 1));
  await expect(reads.history(key, options as object)).rejects.toMatchObject({ code });
});

describe('a page with a filter', () => {
  const filterOf = (text: string, isPrefix = false): KeyFilter => ({ bytes: Buffer.from(text), isPrefix });

  test('has exactly the selected committed logs, whatever the log, the limit and the start', async () => {
    const key = fc.constantFrom('a', 'ab', 'b', 'rare');
    const spec = fc.record({ term: fc.constant(1), key, empty: fc.boolean() });
    const run = fc
      .tuple(spec, fc.constantFrom(1, 1, 3, 300))
      .map(([one, count]) => Array<EntrySpec>(count).fill(one));
    const bounds = [fc.integer({ min: 1, max: 400 }), fc.integer({ min: 1, max: 400 }), fc.nat(20)] as const;
    await fc.assert(
      fc.property(
        fc.array(run),
        key,
        fc.boolean(),
        ...bounds,
        async (runs, text, isPrefix, from, limit, open) => {
          const specs = runs.flat();
          const committed = Math.max(0, specs.length - open);
          const reads = new KeyReads(new FakeLogs(specs, committed, 0));
          const keys = specs
            .slice(0, committed)
            .flatMap((each) => (each.empty === true ? [] : [each.key ?? '']));
          const wanted = keys.flatMap((each, at) =>
            at + 1 >= from && (isPrefix ? each.startsWith(text) : each === text) ? [at + 1] : [],
          );
          const found: number[] = [];
          let page = { next: from, upToDate: false, entries: [] as readonly Entry[] };
          while (!page.upToDate) {
            page = await reads.page(filterOf(text, isPrefix), { from: page.next, limit: limit, hides: true });
            expect(page.entries.length).toBeLessThanOrEqual(limit);
            found.push(...numbersOf(page));
          }
          expect([found, page.next]).toEqual([wanted, Math.max(from, keys.length + 1)]);
        },
      ),
      { seed: 40, numRuns: 150 },
    );
  });

  test.each([false, true])(
    'ends when its time is up, after the skipped logs (prefix: %p)',
    async (isPrefix) => {
      const node = new FakeLogs([...logs(2000), { term: 1, key: 'a' }], 2001);
      const now = jest
        .spyOn(performance, 'now')
        .mockImplementation(() => (node.turns * FILTERED_PAGE_MS_MAX) / 2);
      const page = await new KeyReads(node)
        .page(filterOf('a', isPrefix), { from: 1, limit: 10, hides: true })
        .finally(() => now.mockRestore());
      const turnLogs = isPrefix ? SCAN_TURN_ENTRIES_MAX : KEY_STEPS_A_TURN * KEY_STEP_ENTRIES;
      expect(page).toEqual({ entries: [], next: 2 * turnLogs + 1, upToDate: false });
    },
  );

  test('has at most a mebibyte, and continues with the log that did not fit', async () => {
    const long = { term: 1, key: 'a', valueBytes: LIST_BYTES_MAX / 2 };
    const node = new FakeLogs([long, ...logs(3), long], 5);
    const page = await new KeyReads(node).page(filterOf('a'), { from: 1, limit: 10, hides: true });
    expect([numbersOf(page), page.next, page.upToDate, node.turns]).toEqual([[1], 5, false, 2]);
  });

  test('is not up to date if its time is up just before the last log', async () => {
    const node = new FakeLogs(
      [...logs(SCAN_TURN_ENTRIES_MAX), { term: 1, key: 'a' }],
      SCAN_TURN_ENTRIES_MAX + 1,
    );
    const now = jest.spyOn(performance, 'now').mockImplementation(() => node.turns * FILTERED_PAGE_MS_MAX);
    const page = await new KeyReads(node)
      .page(filterOf('a', true), { from: 1, limit: 10, hides: true })
      .finally(() => now.mockRestore());
    expect(page).toEqual({ entries: [], next: SCAN_TURN_ENTRIES_MAX + 1, upToDate: false });
  });

  test('has its first log, even if that is larger than a mebibyte', async () => {
    const page = await new KeyReads(new FakeLogs(logs(2, 1, LIST_BYTES_MAX), 2)).page(filterOf('key'), {
      from: 1,
      limit: 10,
      hides: true,
    });
    expect([numbersOf(page), page.next]).toEqual([[1], 2]);
  });

  test('has no log whose key and value only begin with the prefix together', async () => {
    const node = new FakeLogs([{ term: 1, key: 'a', valueBytes: 5 }], 1);
    const { key, value } = logParts(node.store.entryAt(1) as Entry);
    const page = await new KeyReads(node).page(filterOf(key + value.toString(), true), {
      from: 1,
      limit: 10,
      hides: true,
    });
    expect(numbersOf(page)).toEqual([]);
  });

  test('waits while the most pages are being collected', async () => {
    const node = new FakeLogs(logs(1), 1);
    const reads = new KeyReads(node);
    const turn = node.turn.bind(node);
    let [collecting, most] = [0, 0];
    node.turn = async () => {
      most = Math.max(most, ++collecting);
      await turn();
      collecting--;
    };
    await Promise.all(
      Array.from({ length: 2 * KEY_PAGES_MAX }, () =>
        reads.page(filterOf('key'), { from: 1, limit: 10, hides: true }),
      ),
    );
    expect(most).toBe(KEY_PAGES_MAX);
  });

  test('ends although logs come faster than it scans them', async () => {
    const node = new FakeLogs(logs(4 * SCAN_TURN_ENTRIES_MAX), 4 * SCAN_TURN_ENTRIES_MAX);
    const turn = node.turn.bind(node);
    node.turn = () => (node.add(logs(2 * SCAN_TURN_ENTRIES_MAX)), turn());
    const now = jest.spyOn(performance, 'now').mockImplementation(() => (node.turns < 10 ? 0 : Infinity));
    const page = await new KeyReads(node)
      .page(filterOf('a', true), { from: 1, limit: 10, hides: true })
      .finally(() => now.mockRestore());
    expect(page.upToDate).toBe(true);
  });
});
