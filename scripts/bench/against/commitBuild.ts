import { execFile, spawnSync } from 'node:child_process';
import { cpSync, existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { quote } from '../../../src/config/input/faults';
import { StartError } from '../../../src/shared/errors';
import { ROOT } from '../cluster/BenchNode';
import type { Run } from '../Run';

/** Git, the linters and the tests ignore this place, and a build in it finds the packages of this clone. */
const BUILDS = join(ROOT, 'node_modules', '.cache', 'bench');

const TSC = join(ROOT, 'node_modules', '@typescript', 'native', 'bin', 'tsc');

const SOURCES = ['src', 'package.json', 'tsconfig.json', 'tsconfig.build.json'];

/** The hash of the commit that git knows by this name. @throws StartError BAD_CONFIG */
export function resolveCommit(name: string, clone = ROOT): string {
  const refuse = (reason: string): StartError =>
    new StartError('BAD_CONFIG', `--against ${quote(name)}: ${reason}`);
  const revParse = (...args: string[]): string | null => {
    const { error, status, stdout } = spawnSync('git', ['rev-parse', ...args], {
      cwd: clone,
      encoding: 'utf8',
    });
    if (error !== undefined) throw refuse(`git cannot be run (${error.message}): install it`);
    return status === 0 ? stdout.trim() : null;
  };
  const shallow = revParse('--is-shallow-repository');
  if (shallow === null) throw refuse(`git can read no repository in ${clone}: run this in a clone`);
  // Two steps, because a name such as :/text would take the suffix as a part of its text.
  const object = revParse('--verify', '--end-of-options', name);
  const hash = object === null || object.startsWith('^') ? null : revParse('--verify', `${object}^{commit}`);
  if (hash !== null) return hash;
  throw refuse(
    shallow === 'true'
      ? 'this shallow clone has no such commit: run  git fetch --unshallow'
      : 'git knows no such commit: check the name, or run  git fetch',
  );
}

/** Returns a directory with the `dist` of a commit. It is compiled once, and kept for later runs. */
export async function buildOf(hash: string, { life, progress }: Run): Promise<string> {
  const kept = join(BUILDS, hash);
  if (existsSync(kept)) return kept;
  progress.note(`building ${hash}`);
  const folder = life.temporaryDirectory(BUILDS);
  const execute = (command: string, ...args: string[]): Promise<void> =>
    new Promise((resolve, reject) => {
      const child = execFile(command, args, { cwd: folder }, (error, stdout) => {
        if (error === null) resolve();
        else reject(new Error(`${hash} cannot be built: ${error.message}${stdout}`));
      });
      life.track(child, {});
    });
  await execute('git', '-C', ROOT, 'archive', '--output', join(folder, 'sources.tar'), hash, ...SOURCES);
  await execute('tar', '-xf', 'sources.tar');
  rmSync(join(folder, 'sources.tar'));
  // The types of an old commit need not fit today's packages. The JavaScript is the same without their check.
  const options = [
    '-p',
    'tsconfig.build.json',
    '--noCheck',
    '--declaration',
    'false',
    '--incremental',
    'false',
  ];
  await execute(process.execPath, TSC, ...options);
  const page = (top: string): string => join(folder, top, 'http', 'page');
  if (existsSync(page('src'))) cpSync(page('src'), page('dist'), { recursive: true });
  // Another run may have built the same commit meanwhile.
  if (!existsSync(kept)) renameSync(folder, kept);
  return kept;
}
