import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { REMEMBERED_PUSHES_MAX } from '../../../src/limits/log';
import { section, textOf } from '../../support/pages';
import { REPOSITORY } from '../../support/repository';

/** What the pages for developers say of the code. */

test('every file and folder named in the pages on architecture, storage and consensus exists', () => {
  const text = ['architecture', 'storage', 'consensus'].map((name) => textOf(`docs/${name}.md`)).join('\n');
  const named = [...text.matchAll(/`(?!_mokka)((?:\w+\/)+\w*)`/g)].map(([, name = '']) => name);
  expect(named.length).toBeGreaterThan(40);
  const exists = (name: string): boolean =>
    ['src', 'src/mokka', '.'].some((folder) =>
      ['', '.ts'].some((ending) => existsSync(join(REPOSITORY, folder, `${name}${ending}`))),
    );
  expect(named.filter((name) => !exists(name))).toEqual([]);
});

test('the documented deduplication window is that of the code', () => {
  const entries = `the last ${REMEMBERED_PUSHES_MAX.toLocaleString('en-US')} entries`;
  expect(section('docs/guarantees.md', 'Once')).toContain(entries);
  expect(section('docs/storage.md', 'Receipts')).toContain(entries);
});
