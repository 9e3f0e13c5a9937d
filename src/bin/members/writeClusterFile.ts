import { lstatSync, statSync } from 'node:fs';
import type { ClusterMembers } from '../../api';
import { replaceText, writing } from '../../system/Replacement';
import { parseClusterFile, clusterFileText, clusterFileSource } from '../../config/clusterFile';
import { badConfig, type Fault } from '../../config/input/faults';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { isDemoCluster } from '../../config/members/demoCluster';
import { foundersOf } from '../../config/members/clusterFingerprint';
import { updatedClusterFile } from '../../config/updatedClusterFile';
import type { StartError } from '../../shared/errors';
import { SHARED_FILE_MODE } from '../../config/writeCluster';

/**
 * Writes a cluster.json with these members. Its settings are those of the file itself, or, if that does not
 * exist yet or is empty, those of the file that CLUSTER_CONFIG names. Readers see the old or the new file,
 * never a part.
 *
 * @param inUse the value of CLUSTER_CONFIG; undefined: it is not set
 * @returns the absolute path of the written file
 * @throws StartError BAD_CONFIG when there is no cluster.json to take the settings from, or it has faults, or
 * is of another cluster; FileError FILE_FAILED when the file cannot be written.
 */
export function writeClusterFile(path: string, members: ClusterMembers, inUse: string | undefined): string {
  requireWorkingDirectory(path);
  const present = writing(path, () => statSync(path, { throwIfNoEntry: false }) ?? null);
  if (present === null && writing(path, () => lstatSync(path, { throwIfNoEntry: false })) !== undefined)
    throw refused(path, 'is a link to a file that is missing: restore that file, or remove the link');
  const written = present === null ? '' : clusterFileText(path);
  const text = updatedClusterFile(
    written.trim() === '' ? textInUse(path, members, inUse) : valid(path, written, members),
    members,
  );
  // Check the text before it is written. The next --write could not repair an invalid file, since it reads
  // the settings from there.
  parseClusterFile(text, `${clusterFileSource(path)} was not written, because no node could read it`);
  return replaceText(path, text, SHARED_FILE_MODE);
}

/** The text of the cluster.json that CLUSTER_CONFIG names; null: the demo cluster runs without one. */
function textInUse(path: string, members: ClusterMembers, inUse: string | undefined): string | null {
  if (inUse !== undefined) return valid(inUse, clusterFileText(inUse), members);
  if (isDemoCluster(members.founders.fingerprint)) return null;
  throw refused(
    path,
    'has no settings yet, and CLUSTER_CONFIG is not set: set it to the cluster.json in use, whose settings are kept',
  );
}

/**
 * Returns the text if it is a cluster.json of the same cluster, and its list of members is not newer than the
 * given one.
 *
 * @throws StartError BAD_CONFIG, which names the path
 */
function valid(path: string, text: string, { founders, version }: ClusterMembers): string {
  const file = parseClusterFile(text, clusterFileSource(path));
  if (foundersOf(file).fingerprint !== founders.fingerprint)
    throw refused(
      path,
      'belongs to a different cluster than the node: choose another file, or another node with --node or --url',
    );
  if ((file.changed?.version ?? 0) > version)
    throw refused(
      path,
      'has a newer list of members than the node: choose another node with --node or --url',
    );
  return text;
}

function refused(path: string, message: Fault['message']): StartError {
  return badConfig(clusterFileSource(path), [{ path: '', message }]);
}
