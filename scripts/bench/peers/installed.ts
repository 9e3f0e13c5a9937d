/** Finds the servers and the npm clients of peers. Only the peers' directory counts for a client. */
import { execFileSync } from 'node:child_process';
import { accessSync, constants, existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, join, resolve } from 'node:path';
import { z } from 'zod';

/** Where Debian puts servers: not in every user's PATH. */
const SERVER_DIRECTORIES = ['/usr/sbin', '/usr/local/sbin'];

/** Debian has a directory for each major version of PostgreSQL here. */
const POSTGRES_VERSIONS = '/usr/lib/postgresql';

const manifestSchema = z.object({ version: z.string() });

/** Where a server is: in `bin` of the peers' directory, in PATH, or where Debian puts it; null when it is nowhere. */
export function serverPath(server: string, peersDirectory: string): string | null {
  const directories = [
    resolve(peersDirectory, 'bin'),
    ...(process.env['PATH'] ?? '').split(delimiter),
    ...SERVER_DIRECTORIES,
    ...postgresDirectories(),
  ];
  return directories.map((directory) => resolve(directory, server)).find(isProgram) ?? null;
}

/** The first version number that a server prints for `--version`. */
export function serverVersion(path: string): string {
  const printed = execFileSync(path, ['--version'], { encoding: 'utf8', stdio: 'pipe' });
  return /\d+(\.\d+)+/.exec(printed)?.[0] ?? 'unknown';
}

/** The version of an npm package in the peers' directory; null when it is not there. */
export function packageVersion(name: string, peersDirectory: string): string | null {
  const directory = join(peersDirectory, 'node_modules', name);
  return existsSync(join(directory, 'package.json')) ? manifestVersion(directory) : null;
}

/** The version in the package.json of a directory. */
export function manifestVersion(directory: string): string {
  return manifestSchema.parse(JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))).version;
}

/** Loads an npm package from the peers' directory. The caller declares the part of it that it uses. */
export function loadPackage(name: string, peersDirectory: string): unknown {
  return createRequire(resolve(peersDirectory, 'package.json'))(name);
}

/** The newest version first. */
function postgresDirectories(): string[] {
  const versions = existsSync(POSTGRES_VERSIONS) ? readdirSync(POSTGRES_VERSIONS) : [];
  return versions.sort((a, b) => Number(b) - Number(a)).map((each) => join(POSTGRES_VERSIONS, each, 'bin'));
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
