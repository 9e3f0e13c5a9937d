import { execFileSync } from 'node:child_process';
import { cpSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { REPOSITORY } from '../../support/repository';

export type Version = '0.7.0' | 'today';

export interface Release {
  /** The folder of the package. */
  readonly folder: string;
  /** The folder of the programs that use its client. */
  readonly programs: string;
}

export type Releases = Readonly<Record<Version, Release>>;

const EARLIER_PACKAGE = join(REPOSITORY, 'test', 'released', 'f5084df', 'mokka-cluster-0.7.0.tgz');
const PROGRAMS = join(__dirname, 'programs');

/** Unpacks the earlier release into a folder. `unpackRelease` does the same, but works only inside jest. */
export function prepareReleases(parent: string): Releases {
  execFileSync('tar', ['xzf', EARLIER_PACKAGE, '-C', parent]);
  const folder = join(parent, 'package');
  symlinkSync(join(REPOSITORY, 'node_modules'), join(folder, 'node_modules'));
  // A program gets `mokka-cluster/client` from the package that it lies in.
  const programs = join(folder, 'programs');
  cpSync(PROGRAMS, programs, { recursive: true });
  return { '0.7.0': { folder, programs }, today: { folder: REPOSITORY, programs: PROGRAMS } };
}
