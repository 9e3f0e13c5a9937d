import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The cached package.json. It is read only once, because later the file may be that of an upgrade, or the
 * process may have no free file descriptor.
 */
let manifest: { name: string; version: string } | undefined;

/** The version of this package, as in package.json; `unknown` in a bundle. */
export function packageVersion(): string {
  return runningRelease() ?? 'unknown';
}

/**
 * The release of mokka-cluster that runs. null if it is not known: a bundler has copied this code into
 * another program, and the package.json there, if any, is that program's.
 */
export function runningRelease(): string | null {
  try {
    manifest ??= JSON.parse(
      readFileSync(join(__dirname, '..', '..', 'package.json'), 'utf8'),
    ) as typeof manifest;
    return manifest?.name === 'mokka-cluster' ? manifest.version : null;
  } catch {
    return null;
  }
}
