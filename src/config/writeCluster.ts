import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { StartError, toError } from '../shared/errors';
import { escapeControls } from '../text/escapeControls';
import { formatKeyFile, KEY_FILE_MODE, keyFileName } from './members/keyFile';
import type { NodeKeys } from './members/keyPair';
import { formatAddress } from './members/Member';
import { type NewFile, writeNewFiles } from './newFiles';

/** Name of the file that all nodes of a cluster share. */
export const CLUSTER_FILE_NAME = 'cluster.json';

/** The mode of a new cluster.json. It has no secrets. */
export const SHARED_FILE_MODE = 0o644;

/** A new member, with its secrets. */
export interface MemberWithKeys {
  readonly host: string;
  readonly port: number;
  readonly keys: NodeKeys;
}

/**
 * Writes a key file for each node, and cluster.json. The directory is created (mode 0700) if it is missing,
 * but its parent must exist. Either all files are written or none. Existing files are never changed.
 *
 * @returns the paths: key files in the order of the nodes, then cluster.json
 * @throws StartError BAD_CONFIG when the parent is missing, or a file exists already or cannot be written.
 */
export function writeCluster(directory: string, members: readonly MemberWithKeys[]): string[] {
  const parent = dirname(directory);
  if (!existsSync(parent))
    throw new StartError(
      'BAD_CONFIG',
      escapeControls(`nothing was written: create the directory ${JSON.stringify(parent)} first`),
    );
  const files = clusterFiles(directory, members);
  try {
    writeNewFiles(directory, files);
  } catch (thrown) {
    const reason = toError(thrown).message;
    throw new StartError(
      'BAD_CONFIG',
      escapeControls(`nothing was written, choose another directory: ${reason}`),
      { cause: thrown },
    );
  }
  return files.map(({ path }) => path);
}

function clusterFiles(directory: string, members: readonly MemberWithKeys[]): NewFile[] {
  const keyFiles = members.map(({ keys }, index) => ({
    path: join(directory, keyFileName(index)),
    text: formatKeyFile(keys),
    mode: KEY_FILE_MODE,
  }));
  const listed = members.map(({ host, port, keys }) => ({
    address: formatAddress(host, port),
    publicKey: keys.publicKey,
  }));
  const text = `${JSON.stringify({ members: listed }, null, 2)}\n`;
  return [...keyFiles, { path: join(directory, CLUSTER_FILE_NAME), text, mode: SHARED_FILE_MODE }];
}
