import { dirname, join } from 'node:path';
import type * as Client from '../../src/client';
import { REPOSITORY } from '../support/repository';
import { LAST_VERSION, unpackLastPackage } from './lastPackage';
import { newFolder } from './samples';

/** The compiled programs and modules of one version. */
export interface Release {
  readonly version: string;
  /** Node.js's arguments for one node. */
  readonly node: readonly string[];
  /** Node.js's arguments for `mokka-cluster`. */
  readonly mokkaCluster: readonly string[];
  /** The module `mokka-cluster`. */
  readonly library: string;
  /** The module `mokka-cluster/client`. */
  readonly client: string;
}

/** The version that this clone compiles. */
export const TODAY = releaseIn(REPOSITORY, 'today');

/** The last release, unpacked for the test file. */
export const RELEASED = releaseIn(unpackLastPackage(newFolder()), LAST_VERSION);

export const BOTH_ORDERS = [
  [RELEASED, TODAY],
  [TODAY, RELEASED],
] as const;

export function clientIn({ client }: Release): typeof Client {
  return jest.requireActual(client);
}

/** A compiled module of the last release, by the path that it had in src. */
export function releasedModule(path: string): unknown {
  return jest.requireActual(join(dirname(RELEASED.library), `${path}.js`));
}

function releaseIn(folder: string, version: string): Release {
  const compiled = join(folder, 'dist');
  return {
    version,
    node: [join(compiled, 'cluster_node.js')],
    mokkaCluster: [join(compiled, 'bin', 'mokkaCluster.js')],
    library: join(compiled, 'index.js'),
    client: join(compiled, 'client', 'index.js'),
  };
}
