import crypto from 'node:crypto';
import { buildEntry, EntryKind, hasKey, hasKeyPrefix, type Entry } from '../../../../src/entry/Entry';
import { encodeCopy } from '../../../../src/entry/copy';
import { endsRun } from '../../../../src/entry/run';
import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { TRANSACTIONS_LEVEL } from '../../../../src/storage/LogStore';
import { SearchIndex } from '../../../../src/storage/search/SearchIndex';
import { releasedModule } from '../../../released/Release';
import { ownSeed } from '../../../support/ownSeed';
import { Random } from '../../../support/Random';
import { runs } from '../../../support/runs';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, indexesOfKey, type EntrySpec } from '../../../support/storage/logFixture';
import { openOn, SMALL_STEPS } from '../../../support/storage/openOn';
import { OWNER } from '../../../support/storage/owner';
import { prefixTurn, searchedPrefix, workOn } from '../../../support/storage/searchFixture';

/** Searches by key and prefix find what a plain scan finds, whatever happens to the search indexes. */

const LIMITS = {
  JOURNAL_BYTES: 32_768,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 3000,
  BLOCK_BYTES: 500,
  ...SMALL_STEPS,
};
const PARTS = ['a', 'ab', 'b/', 'order/', 'é', '\0'];
const ROUNDS = 60;

const earlier = releasedModule('storage/durable/DurableLogStore') as {
  DurableLogStore: typeof DurableLogStore;
};

class Schedule {
  private disk = new CrashingDisk();
  private store = openOn(this.disk, LIMITS);
  private term = 1;
  private readonly random: Random;

  constructor(seed: number) {
    this.random = new Random(seed, 'searches');
    this.store.setMembership('voter');
    this.store.setLevel(TRANSACTIONS_LEVEL);
  }

  run(): void {
    const { random } = this;
    const actions = [
      ...Array.from({ length: 5 }, () => () => this.append()),
      () => workOn(this.store),
      () => workOn(this.store, random.below(20)),
      () => this.trim(),
      () =>
        this.reopen(
          random.perMille(500) ? this.disk.kill() : this.disk.crash((limit) => random.below(limit)),
        ),
      () => this.damage(),
      () => this.copyForeignFiles(),
      () => this.useEarlierRelease(),
      () => this.searchThroughChanges(),
      () => (random.perMille(200) ? this.beginAtFloor() : this.disk.endLater()),
    ];
    this.append();
    for (let round = 0; round < ROUNDS; round++) {
      random.pick(actions)();
      this.compare();
    }
    this.reopen(this.disk.kill());
    workOn(this.store);
    this.compare();
    // Those searches may have found damaged pages.
    workOn(this.store);
    const { closed } = this.store['parts'].segments;
    const kept = closed.filter(({ last }) => last > this.store.floor.index);
    expect(this.disk.names('search').map(Number).sort()).toEqual(kept.map(({ first }) => first).sort());
    expect(this.store.prefixSearch.indexing.lacking).toBe(0);
  }

  private key(): string {
    const { random } = this;
    return (
      random.pick(PARTS) +
      random.pick(['', ...PARTS]) +
      (random.perMille(500) ? String(random.below(30)) : '')
    );
  }

  private prefix(): Buffer {
    const key = Buffer.from(this.key());
    return key.subarray(0, this.random.between(1, key.length));
  }

  private specs(): EntrySpec[] {
    const { random, term } = this;
    const [kind, count, key] = [random.below(8), random.between(1, 12), this.key()];
    if (kind === 0) return [{ term, empty: true }];
    return Array.from({ length: count }, (_, position) => ({
      term,
      key: kind === 1 ? key : this.key(),
      ...(kind === 2 && { run: { position, count } }),
      ...(kind === 3 && { kv: 'put' as const }),
    }));
  }

  /** Appends logs, which replace the uncommitted ones or follow them. */
  private append(store = this.store): void {
    const { random } = this;
    const replaces = store.commitIndex > store.floor.index && random.perMille(200);
    if (replaces) this.term++;
    const after = replaces ? store.entryAt(store.commitIndex) : store.last;
    const entries = buildLog([...this.specs(), ...this.specs(), ...this.specs()], after);
    const last = entries.at(-1) as Entry;
    if (last.logNumber > 0 && random.perMille(200)) entries.push(this.copyAfter(last));
    store.append(entries, random.perMille(700) ? last.index : store.commitIndex);
  }

  /** A copy of a pair has a key, but is no log of it. */
  private copyAfter(last: Entry): Entry {
    const pair = {
      key: Buffer.from(this.key()),
      value: Buffer.from('v'),
      logNumber: 1,
      createdAt: 0,
      ttlMs: null,
    };
    return buildEntry(
      { ...last, index: last.index + 1 },
      encodeCopy([pair]),
      last,
      undefined,
      EntryKind.Copy,
    );
  }

  private trim(store = this.store): void {
    const highest = Math.min(store.commitIndex, (store.last?.index ?? 0) - 1, store.floor.index + 60);
    if (highest <= store.floor.index) return;
    store.trimTo(store.entryAt(this.random.between(store.floor.index + 1, highest)) as Entry);
  }

  private beginAtFloor(): void {
    const { store, term } = this;
    const floor = buildLog([{ term }, { term }], store.last).filter(endsRun).at(-1) as Entry;
    store.beginAt(floor, buildLog(this.specs(), floor));
  }

  private reopen(disk: CrashingDisk): void {
    this.disk = disk;
    this.store = openOn(disk, LIMITS);
  }

  /** Flips a bit of an index, cuts it or removes it, under the running store. */
  private damage(): void {
    const { disk, random } = this;
    for (const name of disk.names('search').filter(() => random.perMille(500))) {
      const bytes = Buffer.from(disk.bytesOf(`search/${name}`));
      if (bytes.length === 0) continue;
      const at = random.below(bytes.length);
      bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << random.below(8)), at);
      disk.replace(`search/${name}`, random.pick([bytes, bytes, bytes, bytes.subarray(0, at), null]));
    }
  }

  /** Takes the indexes of a copy of this store, which has since got other logs and a higher floor. */
  private copyForeignFiles(): void {
    const disk = this.disk.copy();
    const other = openOn(disk, LIMITS);
    for (const name of disk.names('search')) disk.replace(`search/${name}`, null);
    const { store } = this;
    // Logs of one length give both stores segments with the same ranges.
    for (const [each, letter] of [
      [other, 'x'],
      [store, 'a'],
    ] as const) {
      const specs = Array.from({ length: 70 }, (_, at) => ({ term: this.term, key: `${letter}${at % 30}` }));
      const entries = buildLog(specs, each.last);
      each.append(entries, (entries.at(-1) as Entry).index);
    }
    this.trim(other);
    workOn(other);
    store.close();
    this.disk.endLater();
    for (const name of disk.names('search'))
      this.disk.replace(`search/${name}`, disk.bytesOf(`search/${name}`));
    this.reopen(this.disk.restart());
    workOn(this.store);
  }

  private useEarlierRelease(): void {
    const disk = this.disk.kill();
    const store = earlier.DurableLogStore.openOn(disk, OWNER, { release: () => undefined }, LIMITS);
    for (let count = 0; count < 3; count++) this.append(store);
    disk.endLater();
    this.trim(store);
    disk.endLater();
    store.close();
    this.reopen(disk.restart());
  }

  /** A search during which the log is trimmed, and indexes are built and damaged. */
  private searchThroughChanges(): void {
    const { store, random } = this;
    const prefix = this.prefix();
    const matching = this.scan((entry) => hasKeyPrefix(entry, prefix)).map(({ logNumber }) => logNumber);
    for (let from = store.floor.logNumber + 1; from <= (store.last?.logNumber ?? 0);) {
      const { numbers, next } = prefixTurn(store, prefix, from);
      expect(numbers).toEqual(matching.filter((number) => number >= from && number < next));
      random.pick([() => this.trim(), () => workOn(store, 10), () => this.damage()])();
      from = Math.max(next, store.floor.logNumber + 1);
    }
  }

  private scan(selects: (entry: Entry) => boolean): Entry[] {
    return this.store.read(this.store.floor.index + 1, Infinity, Infinity).filter(selects);
  }

  private compare(): void {
    const { store } = this;
    const all = this.scan(() => true);
    for (let count = 0; count < 4; count++) {
      const [key, prefix] = [this.key(), this.prefix()];
      const ofKey = all.filter((entry) => hasKey(entry, Buffer.from(key))).map(({ index }) => index);
      const ofPrefix = all.filter((entry) => hasKeyPrefix(entry, prefix)).map(({ logNumber }) => logNumber);
      const found = [indexesOfKey(store, key).reverse(), searchedPrefix(store, prefix).numbers];
      if (String(found) !== String([ofKey, ofPrefix]))
        throw new Error(
          `wrong result: ${JSON.stringify({ key, prefix: String(prefix), found, ofKey, ofPrefix })}`,
        );
    }
  }
}

afterEach(() => jest.restoreAllMocks());

test.each(Array.from({ length: runs(300, 20) }, (_, at) => ownSeed() + at))(
  'searches equal a plain scan through trims, crashes, damaged and foreign indexes, and the last release: seed %i',
  (seed) => new Schedule(seed).run(),
);

/** Changes the text or the content that the hashes of search indexes cover. */
function plantInHashes(change: (label: string, content: Buffer) => string | Buffer[]): void {
  const { createHash } = crypto;
  jest.spyOn(crypto, 'createHash').mockImplementation((...given) => {
    const hash = createHash(...given);
    const update = hash.update.bind(hash);
    hash.update = (label: string | NodeJS.ArrayBufferView) => {
      if (typeof label !== 'string' || !label.startsWith('mokka search index')) return update(label);
      hash.update = (content: crypto.BinaryLike) => update(String(change(label, content as Buffer)));
      return hash;
    };
    return hash;
  });
}

test.each([
  [
    'an index is not tied to its segment’s hash',
    () => plantInHashes((label, content) => label.replace(/[0-9a-f]{64}/, '') + content.toString('hex')),
  ],
  [
    'a page is not checked',
    () =>
      plantInHashes((label, content) => (label.includes('page') ? label : label + content.toString('hex'))),
  ],
  [
    'an index may lack entries above the floor',
    () => {
      const read = SearchIndex.read.bind(SearchIndex);
      jest.spyOn(SearchIndex, 'read').mockImplementation((segment, file) => read(segment, file, Infinity));
    },
  ],
])('the schedules catch a planted bug: %s', (_, plant) => {
  plant();
  expect(() => {
    for (let seed = 1; seed <= 100; seed++) new Schedule(seed).run();
  }).toThrow(/wrong result|toEqual/);
});
