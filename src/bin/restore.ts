/** `mokka-cluster restore FILE`: creates the data directory of a stopped node from a backup. */
import { oneFile } from '../cli/shell/parseOptions';
import { defineProgram, JSON_OPTION } from '../cli/shell/Program';
import { restoreBackup, type RestoredMembers } from '../storage/backup/restoreBackup';
import { readConfig, type NodeConfig } from '../config/ClusterConfig';
import { StartError } from '../errors';
import { MEMBERS_MAX } from '../limits';
import { foundersOf } from '../config/members/clusterFingerprint';
import { memberNumbers } from '../config/members/Member';
import { backupOutput } from './backupOutput';

const USAGE = `npx mokka-cluster restore [--same-cluster] [--json] FILE

Creates the data directory of a stopped node from the backup FILE. Use the same environment as for the node:
INDEX, DATA_DIR, CLUSTER_CONFIG and so on. Restore every member from the same FILE before you start any of them.`;

export const program = defineProgram(USAGE, {
  options: {
    'same-cluster': {
      type: 'boolean',
      help: 'allow a backup of this same cluster; no member may use its old data again',
    },
    ...JSON_OPTION,
  },
  takesWords: true,
  run: async ({ 'same-cluster': sameCluster = false }, words, { env, progress }) => {
    const file = oneFile(words, 'restore FILE');
    const config = readConfig(env);
    const { index, keys, dataDirectory } = config;
    const owner = { clusterId: foundersOf(config).fingerprint, publicKey: keys.publicKey };
    const members = changedMembers(config);
    const head = await restoreBackup({
      file,
      directory: dataDirectory,
      owner,
      sameCluster,
      members,
      onProgress: (done, total) => progress.count(done, total, 'entries'),
    });
    const others = memberNumbers(config)
      .filter((number) => number !== index)
      .join(', ');
    const next =
      others === ''
        ? ''
        : `; restore the other members (INDEX ${others}) from this same file too, before any is started`;
    return backupOutput(head, dataDirectory, `restored to ${dataDirectory} for node ${index}${next}`);
  },
});

/**
 * The members of a cluster.json that was written after a change of members; null if it lists the original
 * members.
 */
function changedMembers({ members, changed = null }: NodeConfig): RestoredMembers | null {
  if (changed === null) return null;
  if (members.length > MEMBERS_MAX)
    throw new StartError(
      'BAD_CONFIG',
      `cluster.json lists ${members.length} members, and at most ${MEMBERS_MAX} can vote: first remove those that had not caught up`,
    );
  const listed = members.map(({ address }, slot) => ({ number: changed.numbers[slot] ?? slot, address }));
  return { version: changed.version, members: listed };
}
