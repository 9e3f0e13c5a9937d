import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { section } from '../../support/pages';
import { REPOSITORY } from '../../support/repository';

export const PACKAGE = 'mokka-cluster';

interface Manifest {
  readonly version: string;
  readonly bin: Readonly<Record<string, string>>;
}
export const manifest = JSON.parse(readFileSync(join(REPOSITORY, 'package.json'), 'utf8')) as Manifest;

/** Packs the package into a folder, and returns the file. */
export function pack(home: string): string {
  // Its prepare would recompile what other tests' nodes run from.
  execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', home], {
    cwd: REPOSITORY,
  });
  return join(home, `${PACKAGE}-${manifest.version}.tgz`);
}

/** Makes a project with the package. Without the network: its dependencies are copied from here. */
export function install(packed: string, directory: string, type: 'module' | 'commonjs'): void {
  const installed = join(directory, 'node_modules', PACKAGE);
  mkdirSync(installed, { recursive: true });
  execFileSync('tar', ['-xzf', packed, '-C', installed, '--strip-components=1']);
  for (const path of runtimeDependencies())
    cpSync(join(REPOSITORY, path), join(directory, path), { recursive: true });
  // As npm does.
  mkdirSync(join(directory, 'node_modules', '.bin'));
  for (const [name, file] of Object.entries(manifest.bin)) {
    chmodSync(join(installed, file), 0o755);
    symlinkSync(join('..', PACKAGE, file), join(directory, 'node_modules', '.bin', name));
  }
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ type, dependencies: { [PACKAGE]: '*' } }));
}

/** The folders below node_modules of what the package depends on, as the lock file has them. */
function runtimeDependencies(): string[] {
  const lock = JSON.parse(readFileSync(join(REPOSITORY, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: boolean; devOptional?: boolean }>;
  };
  return Object.entries(lock.packages)
    .filter(([path, { dev, devOptional }]) => path !== '' && dev !== true && devOptional !== true)
    .map(([path]) => path)
    .filter((path) => existsSync(join(REPOSITORY, path)));
}

/** The first program in this language below a heading of a page. */
export function example(page: string, heading: string, language: 'js' | 'ts'): string {
  const code = new RegExp('```' + language + '\n([^]*?)```').exec(section(page, heading))?.[1];
  if (code === undefined) throw new Error(`"${heading}" of ${page} has no ${language} block`);
  return code;
}
