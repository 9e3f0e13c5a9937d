import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { preProcessFile } from 'typescript';
import { REPOSITORY } from '../support/repository';

/**
 * The files of this project that a file imports. The lint's rule against circles ignores imports of types.
 */
function importsOf(file: string): string[] {
  return preProcessFile(readFileSync(file, 'utf8'))
    .importedFiles.filter(({ fileName }) => fileName.startsWith('.'))
    .map(({ fileName }) => join(dirname(file), fileName))
    .flatMap((path) => [`${path}.ts`, join(path, 'index.ts')].filter(existsSync));
}

test.each(['src', 'scripts'])('no import in %s runs in a circle, not even one of types', (folder) => {
  const checked = new Set<string>();
  const circles: string[] = [];
  const visit = (file: string, path: readonly string[]): void => {
    if (path.includes(file))
      circles.push(
        [...path.slice(path.indexOf(file)), file].map((each) => relative(REPOSITORY, each)).join(' > '),
      );
    if (checked.has(file)) return;
    checked.add(file);
    for (const imported of importsOf(file))
      if (imported.startsWith(join(REPOSITORY, folder))) visit(imported, [...path, file]);
  };
  const names = readdirSync(join(REPOSITORY, folder), { recursive: true, encoding: 'utf8' });
  for (const name of names) if (name.endsWith('.ts')) visit(join(REPOSITORY, folder, name), []);
  expect(checked.size).toBeGreaterThan(50);
  expect(circles).toEqual([]);
});

test('the short tests import no development package that npm test leaves out', () => {
  const { OF_SHORT_TESTS } = jest.requireActual<{ OF_SHORT_TESTS: string[] }>('../../scripts/build/packages');
  const { devDependencies } = jest.requireActual<{ devDependencies: object }>('../../package.json');
  const files = new Set(
    readdirSync(join(REPOSITORY, 'test'), { recursive: true, encoding: 'utf8' })
      .filter((name) => /(?<!\.(medium|slow|long|wine|guest))\.test\.ts$/.test(name))
      .map((name) => join(REPOSITORY, 'test', name)),
  );
  for (const file of files) for (const imported of importsOf(file)) files.add(imported);
  const packages = [...files]
    .flatMap((file) => preProcessFile(readFileSync(file, 'utf8')).importedFiles)
    .map(({ fileName }) => /^(@[^/]+\/)?[^/]+/.exec(fileName)?.[0] ?? '')
    .filter((name) => name in devDependencies);
  expect(packages).toContain('fast-check');
  expect(packages.filter((name) => !OF_SHORT_TESTS.includes(name))).toEqual([]);
});
