import { dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import type { NodeConfig } from '../../config/ClusterConfig';
import { foundersOf } from '../../config/members/clusterFingerprint';
import { listByNumber, memberNumbers } from '../../config/members/Member';
import { DirectoryArchive, unusable } from '../archive/DirectoryArchive';
import type { ConversionListener } from '../earlier/convertEarlier';
import type { LogStore } from '../LogStore';
import { DurableLogStore } from './DurableLogStore';
import { makeDemoDirectory } from '../directory/makeDemoDirectory';

/**
 * Opens or creates the store of a configured node in its data directory, and the archive for trimmed logs.
 * The directory is locked until the store is closed.
 *
 * @param conversion gets the progress when the directory is of release 0.1.0 and is converted
 * @throws StartError DATA_LOCKED, DATA_FOREIGN, DATA_DAMAGED, STORE_FAILED; BAD_CONFIG for the archive
 */
export async function openStore(config: NodeConfig, conversion?: ConversionListener): Promise<LogStore> {
  const { dataDirectory: directory, members, keys, storeBytesMax, demo, changed = null } = config;
  const publicKeys = members.map(({ publicKey }) => publicKey);
  const archive = openArchive(config);
  const room = { bytesMax: storeBytesMax };
  const owner = {
    clusterId: foundersOf(config).fingerprint,
    publicKey: keys.publicKey,
    members: listByNumber(memberNumbers(config), publicKeys, ''),
  };
  if (demo) makeDemoDirectory(dirname(resolve(directory)));
  const store = await DurableLogStore.open({ directory, ...owner, archive, room, conversion });
  if (!demo || changed !== null) store.clusterFile = { members, changed };
  archive?.watch();
  return store;
}

function openArchive({ archive, dataDirectory, index }: NodeConfig): DirectoryArchive | null {
  if (archive === null) return null;
  // A user may remove the data directory so that the node rejoins. That must not remove the archive, so the
  // archive must be outside it. On Windows, `relative` returns an absolute path for another drive.
  const way = relative(resolve(dataDirectory), archive);
  if (way.split(sep)[0] !== '..' && !isAbsolute(way))
    throw unusable(archive, 'it is in the data directory of this node');
  return DirectoryArchive.open(archive, index, { home: dataDirectory });
}
