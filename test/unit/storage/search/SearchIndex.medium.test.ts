import * as fc from 'fast-check';
import { KEY_BYTES_MAX } from '../../../../src/shared/limits';
import { KeyList } from '../../../../src/storage/keys/KeyList';
import { FilterHash } from '../../../../src/storage/search/BloomFilter';
import { SearchIndex } from '../../../../src/storage/search/SearchIndex';
import { ownSeed } from '../../../support/ownSeed';
import { Random } from '../../../support/Random';
import { runs } from '../../../support/runs';
import { buildLog } from '../../../support/storage/logFixture';

const HASH = new FilterHash('seed');
const FIRST = 101;

function fileOf(content: Buffer) {
  const read = (into: Buffer, at: number) => (at < content.length ? content.copy(into, 0, at) : 0);
  return { path: 'the file', size: content.length, read, close: () => undefined };
}

function build(texts: readonly string[], trimmed = 0) {
  const keys = new KeyList();
  for (const entry of buildLog(texts.slice(trimmed).map((key) => ({ term: 1, key })))) keys.add(entry);
  const segment = { first: FIRST, last: FIRST + texts.length - 1, hash: 'ab' };
  const work = SearchIndex.build(segment, keys, HASH);
  for (let steps = 1; ; steps++) {
    const step = work.next();
    if (step.done !== true) continue;
    const { content } = step.value;
    return {
      segment,
      content,
      steps,
      index: SearchIndex.read(segment, fileOf(content), FIRST + trimmed - 1),
    };
  }
}

function mayHave({ filter }: SearchIndex, key: string): boolean {
  const bytes = Buffer.from(key);
  return filter.mayHave(HASH.of(bytes, 0, bytes.length));
}

function expectPrefixes(texts: readonly string[], prefixes: readonly Buffer[]): void {
  const { index, content } = build(texts);
  const keys = texts.map((key) => Buffer.from(key));
  expect(texts.filter((key) => !mayHave(index, key))).toEqual([]);
  for (const prefix of prefixes) {
    const matches = (ordinal: number) => keys[ordinal]?.subarray(0, prefix.length).equals(prefix) === true;
    const { certain, possible } = index.matches(prefix, fileOf(content));
    expect(new Set(possible.map((ordinal) => texts[ordinal])).size).toBeLessThanOrEqual(1);
    const found = certain.length > 0 ? certain : possible.filter(matches);
    expect(String(found.sort((a, b) => a - b))).toBe(String([...keys.keys()].filter(matches)));
  }
}

function changed(index: SearchIndex, fields: object): SearchIndex {
  return Object.assign(Object.create(index) as SearchIndex, fields);
}

const uuidKeys = (count: number, random = new Random(1, 'keys')) =>
  Array.from({ length: count }, () => `order/${random.bytes(18).toString('hex')}`);

test('each prefix of few similar keys finds its keys, wherever it ends', async () => {
  const key = fc.string({ unit: fc.constantFrom('a', 'b', '\0', 'é', '🗝'), minLength: 1, maxLength: 5 });
  const property = fc.property(
    fc.array(key, { minLength: 1, maxLength: 80, size: 'max' }),
    key,
    (keys, other) => {
      const whole = [other, ...keys.slice(0, 8).flatMap((each) => [each, `${each}a`])].map((each) =>
        Buffer.from(each),
      );
      expectPrefixes(
        keys,
        whole.flatMap((bytes) => [...bytes.keys()].map((at) => bytes.subarray(0, at + 1))),
      );
    },
  );
  await fc.assert(property, { seed: ownSeed(), numRuns: runs(2000, 100) });
});

test.each([
  ['random keys', (random: Random) => `order/${random.bytes(8).toString('hex')}`],
  ['numbers, of which some begin others', (random: Random) => `n/${random.below(3000)}`],
  [
    'one frequent key among others',
    (random: Random) =>
      random.perMille(700) ? 'm/hot' : `${random.pick(['a', 'm', 'z'])}/${random.below(9000)}`,
  ],
  [
    'the longest keys, in twos',
    (random: Random) => `${String(random.below(300)).padEnd(KEY_BYTES_MAX - 1, '-')}${random.below(2)}`,
  ],
])('prefixes of %s are found across pages', (_, keyOf) => {
  const random = new Random(ownSeed(), 'keys');
  const keys = Array.from({ length: 5000 }, () => keyOf(random));
  const { firstKeys } = build(keys).index['head'];
  expect(firstKeys.length).toBeGreaterThan(2);
  const some = Array.from({ length: 30 }, () => (random.perMille(500) ? random.pick(keys) : keyOf(random)));
  const prefixes = [
    ...some.map((key) => key.slice(0, random.between(1, key.length))),
    ...firstKeys.flatMap((key) => [key, key.slice(0, -1), `${key}0`]),
  ];
  expectPrefixes(
    keys,
    prefixes.filter((prefix) => prefix !== '').map((prefix) => Buffer.from(prefix)),
  );
});

test('a segment of different keys takes at most 2.8 bytes of memory and 11 of disk a log, and many steps', () => {
  const { index, content, steps } = build(uuidKeys(50_000));
  expect((index.filter.bytes.length + JSON.stringify(index['head']).length) / 50_000).toBeLessThan(2.8);
  expect(content.length / 50_000).toBeLessThan(11);
  expect(steps).toBeGreaterThan(150);
});

test('long keys that differ late keep the head below 2 % of their bytes', () => {
  const keys = Array.from(
    { length: 4000 },
    (_, at) => `${String(at >> 2).padEnd(KEY_BYTES_MAX - 1, '-')}${at % 4}`,
  );
  expect(JSON.stringify(build(keys).index['head']).length).toBeLessThan(0.02 * 4000 * KEY_BYTES_MAX);
});

test.each([
  ['random', (at: number) => uuidKeys(1, new Random(at, 'key'))[0] ?? ''],
  ['ascending', (at: number) => `order/${at}`],
])('a filter of %s keys accepts fewer than one in 2,000 others', (_, keyOf) => {
  const { index } = build(Array.from({ length: 20_000 }, (_, at) => keyOf(at)));
  const others = Array.from({ length: 50_000 }, (_, at) => keyOf(20_000 + at));
  expect(others.filter((key) => mayHave(index, key)).length).toBeLessThan(25);
});

test('only a rare key among very many is so shortened that its entry must be checked', () => {
  const keys = [...uuidKeys(40_000), ...Array<string>(1000).fill('temperature'), 'account/7'];
  const possible = (all: string[], prefix: string) => {
    const { index, content } = build(all);
    return index.matches(Buffer.from(prefix), fileOf(content)).possible;
  };
  expect(['tenant/', 'temperature/', 'acid/'].map((prefix) => possible(keys, prefix))).toEqual([
    [],
    [],
    [41_000],
  ]);
  expect(possible(['blob/1', 'order/1'], 'bill/')).toEqual([]);
});

test('long keys take more steps than as many short ones', () => {
  const stepsOf = (length: number) => build(uuidKeys(2000).map((key) => key.padEnd(length))).steps;
  expect(stepsOf(KEY_BYTES_MAX)).toBeGreaterThan(5 * stepsOf(0));
});

test('a prefix is common only if most logs have it', () => {
  const { index } = build(uuidKeys(20_000));
  expect(['o', 'order/', 'order/1', 'refund/', 'a'].map((text) => index.isCommon(Buffer.from(text)))).toEqual(
    [true, true, false, false, false],
  );
});

describe('a file is refused', () => {
  const keys = uuidKeys(1500);
  const { segment, content, index } = build(keys);
  const readAll = (bytes: Buffer, of = segment) =>
    SearchIndex.read(of, fileOf(bytes), 0).matches(Buffer.from('o'), fileOf(bytes));

  test('if any byte is changed, or its end is cut off', () => {
    expect(readAll(content).certain).toHaveLength(1500);
    for (let at = 0; at < content.length; at += at < 64 ? 1 : runs(1, 37)) {
      const flipped = Buffer.from(content);
      flipped.writeUInt8(content.readUInt8(at) ^ (1 << (at % 8)), at);
      expect(() => readAll(flipped)).toThrow('the file is damaged');
      expect(() => readAll(content.subarray(0, at))).toThrow('the file is damaged');
    }
  });

  test.each([{ first: FIRST + 1 }, { last: segment.last + 1 }, { hash: 'cd' }])(
    'for a segment with %j',
    (other) => {
      expect(() => readAll(content, { ...segment, ...other })).toThrow('made for other logs');
    },
  );

  test('if it lacks entries that are not trimmed here', () => {
    const later = fileOf(build(keys, 10).content);
    expect(SearchIndex.read(segment, later, FIRST + 9).first).toBe(FIRST + 10);
    expect(() => SearchIndex.read(segment, later, FIRST + 8)).toThrow('made for other logs');
  });

  test('if an index of the same segment with another floor has replaced it since its head was read', () => {
    const after = build(['x', 'a', 'b', 'b', 'b'], 1);
    const replaced = changed(after.index, {
      head: { ...after.index['head'], first: FIRST },
    });
    expect(after.index.matches(Buffer.from('b'), fileOf(after.content)).certain).toEqual([1, 2, 3]);
    expect(() => replaced.matches(Buffer.from('b'), fileOf(after.content))).toThrow('is damaged');
  });

  test('if a page is at the offset of another one', () => {
    const [first = 0, second = 0] = index['head'].ends;
    const moved = changed(index, {
      pagesAt: index['pagesAt'] + first,
      head: { ...index['head'], ends: [second - first] },
    });
    expect(() => moved.matches(Buffer.from(index['head'].firstKeys[0] ?? ''), fileOf(content))).toThrow(
      'is damaged',
    );
  });
});
