import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from '../support/repository';

/** The last release: the only one whose nodes, client and shell must work with today's. */
export const LAST_VERSION = '0.8.0';

const PACKAGE = join(__dirname, '6d329c9', `mokka-cluster-${LAST_VERSION}.tgz`);

/**
 * Unpacks the last release, and returns the folder of its package. It runs with the packages that this clone
 * has.
 *
 * @throws Error when this clone lacks a package that the release needs.
 */
export function unpackLastPackage(parent: string): string {
  execFileSync('tar', ['xzf', PACKAGE, '-C', parent]);
  const folder = join(parent, 'package');
  const { dependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    dependencies: Record<string, string>;
  };
  const packages = join(REPOSITORY, 'node_modules');
  const missing = Object.entries(dependencies).filter(
    // It runs without packages of types.
    ([name]) => !name.startsWith('@types/') && !existsSync(join(packages, name, 'package.json')),
  );
  if (missing.length > 0)
    throw new Error(
      `release ${LAST_VERSION} needs ${missing.map((needed) => needed.join('@')).join(', ')}, which is not installed here: ` +
        'keep it in devDependencies while this release is tested',
    );
  symlinkSync(packages, join(folder, 'node_modules'));
  return folder;
}
