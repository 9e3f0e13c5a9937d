import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from '../support/repository';

/** The program of the README of 0.1.0, as it was printed there, but for its port. */
export function earlierProgram(port: number): string {
  const readme = readFileSync(join(__dirname, 'ca35129', 'library.md'), 'utf8');
  const program = /```ts\n([^]*?)```/.exec(readme)?.[1];
  if (program?.includes('127.0.0.1:2000') !== true) throw new Error('library.md has another program');
  return program.replace('127.0.0.1:2000', `127.0.0.1:${port}`);
}

/** Makes today's package, and what the program also imports, known to the programs in a folder. */
export function linkPackages(directory: string, names: readonly string[] = ['bunyan']): void {
  const installed = join(directory, 'node_modules');
  mkdirSync(installed);
  symlinkSync(REPOSITORY, join(installed, 'mokka-cluster'));
  for (const name of names) {
    mkdirSync(join(installed, name, '..'), { recursive: true });
    symlinkSync(join(REPOSITORY, 'node_modules', name), join(installed, name));
  }
}
