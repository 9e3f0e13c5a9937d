import { globSync, readFileSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { REPOSITORY } from '../../support/repository';

test('the built client and its types import nothing but its own files and the shared ones', () => {
  const folders = ['client', 'shared'].map((name) => join(REPOSITORY, 'dist', name, sep));
  const files = folders.flatMap((folder) => globSync(`${folder}**/*.{js,ts}`));
  const imported = files.flatMap((name) => {
    const text = readFileSync(name, 'utf8');
    const words = /(?:from |import\(|require\()["']([^"']+)["']|<reference [^>]*"([^"]+)"/g;
    return [...text.matchAll(words)]
      .map(([, path, reference]) => path ?? reference ?? '')
      .map((path) => (path.startsWith('.') ? join(dirname(name), path) : path));
  });
  expect(imported.length).toBeGreaterThan(10);
  expect(imported.filter((path) => !folders.some((folder) => path.startsWith(folder)))).toEqual([]);
});
