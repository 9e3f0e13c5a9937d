import { join } from 'node:path';
import { REPOSITORY } from '../repository';

/**
 * What tests start, from the repository's folder: the compiled programs, scripts, and the tests' own
 * programs.
 */

/** Node.js's arguments for one node, as `npm run node:0` runs it. */
export const NODE = [join(REPOSITORY, 'dist', 'cluster_node.js')] as const;

/** Node.js's arguments for `mokka-cluster`. */
export const MOKKA_CLUSTER = [join(REPOSITORY, 'dist', 'bin', 'mokkaCluster.js')] as const;

/** Node.js's arguments before a TypeScript file, in the repository's folder or with its TS_NODE_PROJECT. */
export const BY_TS_NODE = ['-r', join(REPOSITORY, 'node_modules', 'ts-node', 'register')] as const;

/** The same for a program of the tests' own. It starts faster. */
export const BY_SWC = ['-r', join(__dirname, 'compileBySwc.cjs')] as const;

/** A module for `node -r` that makes the start of a node cheaper. */
export const QUICK_START = join(__dirname, 'quickStart.cjs');

/** A module for `node -r` that keeps a node from saving commitIndex every second. */
export const WITHOUT_PERIODIC_SAVE = join(__dirname, 'withoutPeriodicSave.cjs');

/** What `require('mokka-cluster')` gives in a program of a user's. */
export const LIBRARY = join(REPOSITORY, 'dist', 'index.js');

/** The compiler of the build, TypeScript 7. */
export const TSC = join(REPOSITORY, 'node_modules', '@typescript', 'native', 'bin', 'tsc');
