import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { REPOSITORY } from './repository';
import { casesOfShare, newSeeds, type Share } from './share';

const SHARES = [1, 2, 3, 4, 5, 6, 7, 8].map((shardIndex) => ({ shardIndex, shardCount: 8 }));
const NO_SHARE = { shardIndex: 1, shardCount: 1 };

describe('the files of the shares', () => {
  const Sequencer =
    jest.requireActual<new (options: object) => { shard(tests: object[], share: Share): { path: string }[] }>(
      './jest/ShareSequencer.cjs',
    );

  const FILES = readdirSync(join(REPOSITORY, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => join(REPOSITORY, 'test', name));

  function sharesOf(files: readonly string[]): string[][] {
    const tests = files.map((path) => ({ path, context: { config: { rootDir: REPOSITORY } } }));
    return SHARES.map((share) => new Sequencer({}).shard(tests, share).map(({ path }) => path));
  }

  const [first = [], ...others] = sharesOf(FILES);
  const IN_EVERY_SHARE = first.filter((file) => others.every((share) => share.includes(file)));

  test.each([[[]], [['test/new/a.long.test.ts']], [['test/unit/a.slow.test.ts', 'src/a.test.ts']]])(
    'are all files, each in one share or in all, also after adding %j',
    (added: string[]) => {
      const files = [...FILES, ...added.map((name) => join(REPOSITORY, name))];
      const repeated = others.flatMap(() => IN_EVERY_SHARE);
      expect(sharesOf(files).flat().sort()).toEqual([...files, ...repeated].sort());
    },
  );

  test('do not depend on the order in which jest finds them', () => {
    const sorted = (files: string[]) => sharesOf(files).map((share) => share.sort());
    expect(sorted(FILES.toReversed())).toEqual(sorted(FILES));
  });

  test('have the same recorded seconds, within a twentieth', () => {
    const recorded = jest.requireActual<Record<string, number>>('./jest/seconds.json');
    const secondsOf = (file: string) => recorded[relative(REPOSITORY, file)] ?? 0;
    const long = FILES.filter((file) => file.endsWith('.long.test.ts') && secondsOf(file) > 0);
    const sums = sharesOf(long).map((share) => share.reduce((sum, file) => sum + secondsOf(file), 0));
    expect(Math.min(...sums)).toBeGreaterThan(0);
    expect(Math.max(...sums)).toBeLessThanOrEqual(1.05 * Math.min(...sums));
  });

  test('always have the new seeds and planted bugs of both simulators, released data, and a browser', () => {
    const kinds = IN_EVERY_SHARE.map(
      (file) => /plants(?=\.long)|schedules(?=\.long)|released|page/.exec(file.slice(REPOSITORY.length))?.[0],
    );
    expect(kinds.sort().join(' ')).toBe('page plants plants released released schedules schedules');
  });
});

test('each case is in one share, and a run without a share has all', () => {
  const cases = 'a b c d e f g h i j k l'.split(' ');
  expect(SHARES.flatMap((share) => casesOfShare(cases, share)).sort()).toEqual(cases);
  expect(casesOfShare(cases, NO_SHARE)).toEqual(cases);
});

describe('with another CI_SEED', () => {
  const { env } = process;
  afterEach(() => (process.env = env));

  function withSeed<T>(seed: number, read: () => T): T {
    process.env = { ...env, CI_SEED: String(seed) };
    return read();
  }

  test('the shares have other seeds, and no two have the same', () => {
    const seeds = [1, 1001].flatMap((seed) =>
      withSeed(seed, () => SHARES.flatMap((share) => newSeeds(20, share))),
    );
    expect(new Set(seeds).size).toBe(320);
  });
});
