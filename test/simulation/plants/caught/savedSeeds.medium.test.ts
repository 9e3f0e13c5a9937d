import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { expectCaught } from './expectCaught';
import { firstSeedOf } from './savedSeeds';
import { partOf } from './partOf';
import type { PlantSearch } from './PlantSearch';
import { rewriteSeeds } from './rewriteSeeds';
import { CLIENT_SEARCHES, NODE_SEARCHES } from './searches';

function caughtBy(catching: number, name = 'new-bug', failure: string | null = null): PlantSearch {
  return {
    simulator: 'nodes',
    name,
    story: '',
    defaultSeed: 1,
    seedsFrom: (first) => [first, first + 1, first + 2],
    catches: (seed) => Promise.resolve(seed === catching),
    failureWithoutBug: () => Promise.resolve(failure),
  };
}

afterEach(() => jest.restoreAllMocks());

describe('the test of a planted bug', () => {
  test('prints its seed only if that is stale', async () => {
    const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    await expectCaught(caughtBy(1));
    await expectCaught(caughtBy(3));
    expect(write.mock.calls).toEqual([
      [expect.stringContaining('STALE SEED: new-bug is caught by 3, not by 1.')],
    ]);
  });

  test('fails if no seed catches the bug', async () => {
    await expect(expectCaught(caughtBy(4))).rejects.toThrow('none of 3 seeds from 1 on');
  });

  test('fails if the seed that it finds fails without the bug too', async () => {
    await expect(expectCaught(caughtBy(2, 'new-bug', 'lost'))).rejects.toThrow('without the bug too: lost');
  });
});

describe('a rewrite of the seeds', () => {
  const client = { 'retry-renamed': 7 };
  const print = jest.fn();
  let file: string;

  beforeEach(() => {
    file = join(temporaryFolder(), 'seeds.json');
    writeFileSync(file, JSON.stringify({ nodes: { 'double-vote': 10, 'removed-bug': 5 }, client }));
  });

  test('replaces stale seeds, adds new bugs, removes former ones, and keeps the others', async () => {
    const searches = [caughtBy(12, 'double-vote'), caughtBy(1, 'forget-vote')];
    expect(await rewriteSeeds(searches, { from: null, print, file })).toBe(true);
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual({
      nodes: { 'double-vote': 12, 'forget-vote': 1 },
      client,
    });
  });

  test('begins at a given seed', async () => {
    const search = caughtBy(101, 'double-vote');
    await rewriteSeeds([search], { from: 100, print, file });
    expect(firstSeedOf(search, file)).toBe(101);
  });

  test.each([
    ['no seed catches a bug', caughtBy(13, 'double-vote')],
    ['a seed fails without its bug', caughtBy(11, 'double-vote', 'lost')],
  ])('fails if %s, keeps the old seed, and continues', async (_, search) => {
    const searches = [search, caughtBy(2, 'forget-vote')];
    expect(await rewriteSeeds(searches, { from: null, print, file })).toBe(false);
    expect(searches.map((each) => firstSeedOf(each, file))).toEqual([10, 2]);
    expect(print).toHaveBeenLastCalledWith('0 kept, 1 changed, 1 failed');
  });
});

test('no two planted bugs have the same name', () => {
  const names = [...NODE_SEARCHES, ...CLIENT_SEARCHES].map(({ name }) => name);
  expect(names).toEqual([...new Set(names)]);
});

test('the numbered files of one name get each case once', () => {
  const folder = temporaryFolder();
  const files = ['a1.test.ts', 'a3.test.ts', 'b1.test.ts'].map((name) => join(folder, name));
  for (const file of files) writeFileSync(file, '');
  expect(files.map((file) => partOf([1, 2, 3], file))).toEqual([[1, 3], [2], [1, 2, 3]]);
});
