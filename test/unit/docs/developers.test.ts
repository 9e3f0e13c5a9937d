import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { section, sources, textOf } from '../../support/pages';
import { REPOSITORY } from '../../support/repository';

/** What the pages for developers say of the code. */

const TEXT = ['architecture', 'storage', 'consensus', 'consumer-design']
  .map((name) => textOf(`docs/${name}.md`))
  .join('\n');

test('every file and folder named in the pages on the design exists', () => {
  // The key of a consumer's record is no path, and has a placeholder such as INDEX.
  const named = [...TEXT.matchAll(/`(?!_mokka|\w+\/[A-Z]+\b)((?:\w+\/)+\w*)`/g)].map(([, name = '']) => name);
  expect(named.length).toBeGreaterThan(40);
  const exists = (name: string): boolean =>
    ['src', 'src/mokka', '.'].some((folder) =>
      ['', '.ts'].some((ending) => existsSync(join(REPOSITORY, folder, `${name}${ending}`))),
    );
  expect(named.filter((name) => !exists(name))).toEqual([]);
});

test('every class named in the pages on the design is in the code', () => {
  const named = TEXT.match(/(?<=`)(?:[A-Z]+[a-z]+){2,}(?=[`.])/g) ?? [];
  const words = new Set(sources('src').match(/\w+/g));
  expect(named.length).toBeGreaterThan(10);
  expect(named.filter((name) => !words.has(name))).toEqual([]);
});

test('the documented deduplication window is that of the code', () => {
  const entries = `the last ${REMEMBERED_PUSHES_MAX.toLocaleString('en-US')} entries`;
  expect(section('docs/guarantees.md', 'Once')).toContain(entries);
  expect(section('docs/storage.md', 'Receipts')).toContain(entries);
});
