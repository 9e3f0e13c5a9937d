import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type * as PackageVersion from '../../../src/system/packageVersion';
import { runningRelease } from '../../../src/system/packageVersion';
import { REPOSITORY } from '../../support/repository';
import { temporaryFolder } from '../../support/temporaryFolder';

test('the running release is that of package.json', () => {
  const { version } = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as {
    version: string;
  };
  expect(runningRelease()).toBe(version);
});

test('code that a bundler copied into another program does not take the version of that program', async () => {
  const program = temporaryFolder();
  const copy = join(program, 'src', 'system', 'packageVersion.ts');
  mkdirSync(dirname(copy), { recursive: true });
  copyFileSync(join(REPOSITORY, 'src', 'system', 'packageVersion.ts'), copy);
  const { runningRelease: bundled } = (await import(copy)) as typeof PackageVersion;
  expect(bundled()).toBeNull();
  writeFileSync(join(program, 'package.json'), '{"name":"shop","version":"7.0.0"}');
  expect(bundled()).toBeNull();
});
