import * as fc from 'fast-check';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { PageFollowOptions, StoredPages } from '../../../../src/api';
import { buildEntry, hasKey, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import { LOOKUPS_A_POSITION, Subscriptions } from '../../../../src/mokka/requests/Subscriptions';
import {
  MATCHED_RANGES_MAX,
  LOOKUP_STEP_BYTES_MAX,
  LOOKUP_STEP_ENTRIES_MAX,
  Matches,
} from '../../../../src/mokka/requests/FilterIndex';
import type { FollowedLogs } from '../../../../src/mokka/requests/FollowedPages';
import type { Selected } from '../../../../src/mokka/requests/keyFilter';
import { allCandidates } from '../../../support/fakes/allCandidates';
import { ownSeed } from '../../../support/ownSeed';
import { runs } from '../../../support/runs';

/** The log of a node, which counts the logs that are read of it. */
class ModelNode implements FollowedLogs {
  readonly subscriptions = new Subscriptions(this);
  readonly keys: string[] = [];
  readonly candidates = allCandidates;
  floor = 0;
  refusal: RequestError | null = null;
  reads = 0;
  readLogs = 0;
  private readonly entries: Entry[] = [];

  /** @param readMax the logs of one read, as if they were long */
  constructor(private readonly readMax = Infinity) {}

  get committedLogNumber(): number {
    return this.entries.length;
  }

  readFrom(from: number, _maxBytes: number, maxCount: number): Entry[] {
    if (this.refusal !== null) throw this.refusal;
    if (from <= this.floor) throw new TrimmedError(this.floor);
    const read = this.entries.slice(from - 1, from - 1 + Math.min(maxCount, this.readMax));
    this.reads++;
    this.readLogs += read.length;
    return read;
  }

  readOfKey(key: Buffer, from: number): Selected {
    const read = this.readFrom(from, Infinity, 16);
    return { entries: read.filter((entry) => hasKey(entry, key)), next: from + read.length };
  }

  /** @param floor that of a leader, at which this log begins anew */
  commit(keys: readonly string[], floor = this.floor, isTransaction = false): void {
    for (const [position, key] of keys.entries()) {
      const index = this.keys.push(key);
      const run = isTransaction ? { position, count: keys.length } : null;
      const payload = encodePayload({
        id: { session: '00000000000000aa', nonce: index },
        key,
        value: '',
        run,
      });
      this.entries.push(buildEntry({ index, term: 1, logNumber: index, createdAt: 0 }, payload, null));
    }
    this.floor = floor;
    this.subscriptions.committedTo(this.committedLogNumber);
  }

  /** Trims all that a node would trim now. */
  trim(): void {
    this.floor = Math.max(this.floor, (this.subscriptions.pendingFrom ?? this.keys.length + 1) - 1);
    this.subscriptions.trimmedTo(this.floor);
  }

  /** Resolves when nobody reads any more. */
  async settled(): Promise<void> {
    for (let quiet = 0; quiet < 3;) {
      const { reads } = this;
      await nextTurn();
      quiet = reads === this.reads ? quiet + 1 : 0;
    }
  }
}

/** Takes all pages as they come. */
class Reader {
  readonly got: number[] = [];
  readonly pages: StoredPages;
  readonly ended: Promise<unknown>;
  error: unknown = null;
  skips = 0;
  /** Where it would go on at another node. */
  position: number;

  constructor(
    private readonly node: ModelNode,
    private readonly options: PageFollowOptions,
  ) {
    this.position = options.from ?? 1;
    const onSkip = (next: number): void => {
      this.skips++;
      this.position = next;
    };
    this.pages = node.subscriptions.followPages({ ...options, onSkip });
    this.ended = this.read().catch((thrown: unknown) => (this.error = thrown));
  }

  /** The logs that it selects, below this number. */
  selected(below = Infinity): number[] {
    const { from = 1, key, keyPrefix = '' } = this.options;
    return this.node.keys.flatMap((each, at) =>
      at + 1 >= from && at + 1 < below && (key ?? each) === each && each.startsWith(keyPrefix) ? at + 1 : [],
    );
  }

  private async read(): Promise<void> {
    for await (const page of this.pages)
      for (const { logNumber } of page) {
        this.got.push(logNumber);
        this.position = logNumber + 1;
      }
  }
}

const others = (count: number): string[] => Array<string>(count).fill('other');

/** Readers that wait, each for `user/N/` as a key or as a prefix. */
async function idleReaders(node: ModelNode, count: number): Promise<Reader[]> {
  const readers = Array.from(
    { length: count },
    (_, user) => new Reader(node, { [user % 2 === 0 ? 'key' : 'keyPrefix']: `user/${user}/` }),
  );
  await node.settled();
  node.reads = node.readLogs = 0;
  return readers;
}

test.each([{ key: 'a' }, { keyPrefix: 'a' }])(
  'a reader of %j reaches the end of a transaction that it matched, also if the index takes many steps',
  async (options) => {
    const node = new ModelNode(1);
    const reader = new Reader(node, options);
    await node.settled();
    node.commit(['a', ...others(50)], 0, true);
    const late = new Reader(node, 'key' in options ? { keyPrefix: 'a' } : { key: 'a' });
    await node.settled();
    for (const { got, position } of [reader, late]) expect([got, position]).toEqual([[1], 52]);
  },
);

describe('the work of commits', () => {
  test.each([1, 5000])('is one read each beside %d readers of other keys', async (count) => {
    const node = new ModelNode();
    const readers = await idleReaders(node, count);
    for (let put = 0; put < 3 * LOOKUPS_A_POSITION; put++) {
      node.commit(['user/x']);
      await nextTurn();
    }
    await node.settled();
    expect([node.reads, node.readLogs]).toEqual([3 * LOOKUPS_A_POSITION, 3 * LOOKUPS_A_POSITION]);
    expect(readers.reduce((sum, { skips }) => sum + skips, 0)).toBe(3);
  });

  test('is none when the last reader with a filter has ended', async () => {
    const node = new ModelNode();
    for (const { pages } of await idleReaders(node, 2)) await pages.return();
    node.commit(others(10));
    await node.settled();
    expect(node.reads).toBe(0);
  });

  test('is done in steps if they have very many logs, and a reader reads only from its match on', async () => {
    const node = new ModelNode();
    const [, reader] = await idleReaders(node, 2);
    node.commit([...others(2 * LOOKUP_STEP_ENTRIES_MAX), 'user/1/name']);
    expect(node.readLogs).toBe(LOOKUP_STEP_ENTRIES_MAX);
    await node.settled();
    expect(reader?.got).toEqual([node.keys.length]);
    expect(node.readLogs).toBe(node.keys.length + 1);
  });

  test('goes on with one step in a turn, however many commits have left logs to look up', async () => {
    const node = new ModelNode(1);
    await idleReaders(node, 1);
    for (let count = 0; count < 3; count++) node.commit(others(5));
    await nextTurn();
    expect(node.reads).toBe(3 + 1);
  });

  test('is limited in bytes too, since logs may be long', async () => {
    const node = new ModelNode();
    await idleReaders(node, 1);
    const readFrom = jest.spyOn(node, 'readFrom');
    node.commit(['other']);
    expect(readFrom.mock.calls).toEqual([[1, LOOKUP_STEP_BYTES_MAX, LOOKUP_STEP_ENTRIES_MAX]]);
  });

  test('is one read each again after all readers had a match, although logs come in every turn', async () => {
    const node = new ModelNode(20);
    const readers = await idleReaders(node, 300);
    node.commit(readers.map((_, user) => `user/${user}/`));
    for (let turn = 0; turn < 100; turn++) {
      if (turn === 90) node.reads = 0;
      node.commit(others(15));
      await nextTurn();
    }
    expect(readers.map(({ got }) => got)).toEqual(readers.map((_, user) => [user + 1]));
    expect(node.reads).toBe(10);
  });
});

test('the matches of a filter are kept in few ranges, of which the oldest covers all earlier matches', () => {
  const matches = new Matches({ bytes: Buffer.from('rare'), isPrefix: false }, 0);
  for (let count = 1; count <= MATCHED_RANGES_MAX + 1; count++) matches.add(10 * count, 10 * count);
  expect([10, 11, 21].map((from) => matches.firstFrom(from))).toEqual([10, 11, 30]);
});

test('the filters to report are those of the running readers, and none while one reads all logs', async () => {
  const node = new ModelNode();
  const readers = [{ key: 'a' }, { key: 'a' }, { keyPrefix: 'b' }, {}].map((keys) => new Reader(node, keys));
  const reported = [];
  for (const { pages } of readers.reverse()) {
    const { filters } = node.subscriptions;
    reported.push(filters && [filters.additions, ...filters.list().map(({ bytes }) => String(bytes))]);
    await pages.return();
  }
  expect(reported).toEqual([null, [2, 'a', 'b'], [2, 'a'], [2, 'a']]);
  expect(node.subscriptions.filters).toBeNull();
});

describe('a quiet reader', () => {
  test('gets its position when it asks, at a trim, and when it ends', async () => {
    const node = new ModelNode();
    const reader = new Reader(node, { key: 'rare' });
    const positions = [];
    for (const cause of [
      () => reader.pages.reportSkipped?.(),
      () => node.trim(),
      () => reader.pages.return(),
    ]) {
      node.commit(others(2));
      await node.settled();
      await Promise.resolve(cause());
      positions.push(reader.position);
    }
    expect([positions, reader.error]).toEqual([[3, 5, 7], null]);
  });

  test('gets its position in turn with the others, one for each 100 logs', async () => {
    const node = new ModelNode();
    const readers = await idleReaders(node, 3);
    node.commit(others(100));
    await readers[1]?.pages.return();
    node.commit(others(100));
    node.commit(others(100));
    expect(readers.map(({ position }) => position)).toEqual([301, 101, 201]);
  });

  test('that is ahead of the log gets its match, although another reader of its key was woken before', async () => {
    const node = new ModelNode();
    const [first, ahead] = [new Reader(node, { key: 'rare' }), new Reader(node, { key: 'rare', from: 2 })];
    await node.settled();
    node.commit(['rare']);
    await first.pages.return();
    node.commit(['rare']);
    await node.settled();
    expect(ahead.got).toEqual([2]);
  });

  test('gets a burst of more matches than the index keeps, long after its position was trimmed', async () => {
    const node = new ModelNode();
    const reader = new Reader(node, { key: 'rare' });
    await node.settled();
    node.commit(others(5));
    node.floor = 5;
    node.commit(others(2 * MATCHED_RANGES_MAX).flatMap((other) => ['rare', other]));
    await node.settled();
    expect([reader.got, reader.error]).toEqual([reader.selected(), null]);
  });

  test('gets TRIMMED if its node begins at the leader’s floor, but not if it waits for later logs', async () => {
    const node = new ModelNode();
    const [early, late] = [new Reader(node, { key: 'rare' }), new Reader(node, { key: 'rare', from: 6 })];
    node.commit(others(2));
    await node.settled();
    node.commit(['rare', 'other', 'other', 'rare'], 5);
    await node.settled();
    expect(early).toMatchObject({ error: { code: 'TRIMMED', floor: 5 }, position: 3 });
    expect(late).toMatchObject({ error: null, got: [6] });
  });

  test.each([
    ['HISTORIES_DIFFER', (node: ModelNode) => node.commit(['other'])],
    ['NODE_UNREACHABLE', (node: ModelNode) => node.subscriptions.readAgain()],
  ] as const)('gets its position, and then %s', async (code, cause) => {
    const node = new ModelNode();
    const [reader] = await idleReaders(node, 1);
    node.commit(others(2));
    node.refusal = new RequestError(code, 'no more logs');
    cause(node);
    expect(await reader?.ended).toBe(node.refusal);
    expect(reader?.position).toBe(3);
  });

  test('does not let a new reader of its key begin at a trimmed log', async () => {
    const node = new ModelNode();
    await idleReaders(node, 1);
    node.commit(others(2));
    node.trim();
    expect(await new Reader(node, { key: 'user/0/' }).ended).toMatchObject({ code: 'TRIMMED' });
  });
});

describe('under any order of commits, trims and readers', () => {
  const key = fc.constantFrom('a', 'ab', 'abé', 'b', 'é');
  const filter = fc.oneof(fc.record({ key }), fc.record({ keyPrefix: key }), fc.constant({}));
  const step = fc.oneof(
    fc.record({
      commit: fc.array(key, { minLength: 1, maxLength: 4 }),
      times: fc.constantFrom(1, 1, 1, MATCHED_RANGES_MAX + 2),
    }),
    fc.record({ join: filter, ahead: fc.integer({ min: -20, max: 5 }) }),
    fc.record({ leave: fc.nat() }),
    fc.constantFrom('turn', 'turn', 'settle', 'trim', 'report', 'wake'),
  );

  test('each reader gets its logs once, no position passes one, and no trim ends a quiet reader', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(3, 40, Infinity),
        fc.array(step, { minLength: 15, maxLength: 40 }),
        async (max, steps) => {
          const node = new ModelNode(max);
          const readers = new Set<Reader>();
          /** The readers that were up to date when all last settled, and the number of their logs then. */
          let quiet = new Map<Reader, number>();
          for (const each of [...steps, 'settle' as const]) {
            if (each === 'turn') await nextTurn();
            else if (each === 'trim') node.trim();
            else if (each === 'wake') node.subscriptions.readAgain();
            else if (each === 'report') for (const { pages } of readers) pages.reportSkipped?.();
            else if (each === 'settle') await node.settled();
            else if ('commit' in each) node.commit(Array<string[]>(each.times).fill(each.commit).flat());
            else if ('join' in each) {
              const from = Math.max(1, node.keys.length + 1 + each.ahead);
              readers.add(new Reader(node, { ...each.join, from }));
            } else
              for (const reader of [...readers].splice(each.leave % readers.size, 1)) {
                await reader.pages.return();
                expect(reader.got).toEqual(reader.selected(reader.position));
                readers.delete(reader);
              }
            for (const reader of readers)
              expect(reader.got.join()).toBe(reader.selected(reader.position).join());
            for (const [reader, count] of quiet)
              if (reader.selected().length === count) expect(reader.error).toBeNull();
            if (each !== 'settle') continue;
            const running = [...readers].filter(({ error }) => error === null);
            for (const reader of running) expect(reader.got).toEqual(reader.selected());
            quiet = new Map(running.map((reader) => [reader, reader.got.length]));
          }
          for (const { pages, error } of readers) {
            expect(error === null || error instanceof TrimmedError).toBe(true);
            await pages.return();
          }
          expect([node.subscriptions.count, node.subscriptions['index']['all'].size]).toEqual([0, 0]);
        },
      ),
      { seed: ownSeed(), numRuns: runs(300, 15) },
    );
  });
});
