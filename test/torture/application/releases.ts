import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { LAST_VERSION, unpackLastPackage } from '../../released/lastPackage';
import { REPOSITORY } from '../../support/repository';

export type Version = typeof LAST_VERSION | 'today';

export interface Release {
  /** The folder of the package. */
  readonly folder: string;
  /** The folder of the programs that use its client. */
  readonly programs: string;
}

export type Releases = Readonly<Record<Version, Release>>;

const PROGRAMS = join(__dirname, 'programs');

/** Unpacks the last release into a folder. */
export function prepareReleases(parent: string): Releases {
  const folder = unpackLastPackage(parent);
  // A program gets `mokka-cluster/client` from the package that it lies in.
  const programs = join(folder, 'programs');
  cpSync(PROGRAMS, programs, { recursive: true });
  return { [LAST_VERSION]: { folder, programs }, today: { folder: REPOSITORY, programs: PROGRAMS } };
}
