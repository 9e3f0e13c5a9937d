import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { REPOSITORY } from '../../support/repository';

test('the built client and its types import nothing but its own files', () => {
  const folder = join(REPOSITORY, 'dist', 'client');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /\.[jt]s$/.test(name),
  );
  const imported = files.flatMap((name) => {
    const text = readFileSync(join(folder, name), 'utf8');
    const words = /(?:from |import\(|require\()["']([^"']+)["']|<reference [^>]*"([^"]+)"/g;
    return [...text.matchAll(words)]
      .map(([, path, reference]) => path ?? reference ?? '')
      .map((path) => (path.startsWith('.') ? join(folder, dirname(name), path) : path));
  });
  expect(imported.length).toBeGreaterThan(10);
  expect(imported.filter((path) => !path.startsWith(folder + sep))).toEqual([]);
});
