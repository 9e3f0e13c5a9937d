/**
 * `mokka-cluster restore [--same-cluster] [--json] FILE`: makes the data directory of a stopped node from a backup.
 * It reads the same environment as that node (INDEX, DATA_DIR, CLUSTER_CONFIG, …). It ends with status 0, or with the
 * status of the error.
 */
import { restoreBackup, type RestoredMembers } from '../storage/backup/restoreBackup';
import type { OnProgress } from '../storage/backup/takeBackup';
import {
  logsInWords,
  runFileScript,
  printResult,
  type FileResult,
  type OptionValues,
} from '../cli/shell/fileScript';
import { readConfig, type NodeConfig } from '../config/ClusterConfig';
import { StartError } from '../errors';
import { MEMBERS_MAX } from '../limits';
import { foundersOf } from '../config/members/clusterFingerprint';
import { memberNumbers } from '../config/members/Member';

const USAGE = `npx mokka-cluster restore [--same-cluster] [--json] FILE

Makes the data directory of the node that the environment names (INDEX, DATA_DIR, CLUSTER_CONFIG, …) from FILE, which
mokka-cluster backup wrote. Do it for every member, from the same FILE, before any is started.
  --same-cluster  FILE is of this very cluster, and no member's old data will be used any more
  --json          one line of JSON`;

const { env } = process;

const restore = async (file: string, values: OptionValues, onProgress: OnProgress): Promise<FileResult> => {
  const config = readConfig(env);
  const { index, keys, dataDirectory } = config;
  const owner = { clusterId: foundersOf(config).fingerprint, publicKey: keys.publicKey };
  const sameCluster = values['same-cluster'] === true;
  const members = changedMembers(config);
  const head = await restoreBackup({
    file,
    directory: dataDirectory,
    owner,
    sameCluster,
    members,
    onProgress,
  });
  const others = memberNumbers(config)
    .filter((number) => number !== index)
    .join(', ');
  const next =
    others === ''
      ? ''
      : `; restore the other members (INDEX ${others}) from this same file too, before any is started`;
  return {
    head,
    made: dataDirectory,
    advice: `${logsInWords(head)}, restored to ${dataDirectory} for node ${index}${next}`,
  };
};

/** The members of a cluster.json that was written after a change; null for founders. */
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

const options = { 'same-cluster': { type: 'boolean' } } as const;

export async function run(args: readonly string[]): Promise<void> {
  printResult(await runFileScript({ name: 'restore', usage: USAGE, options, run: restore }, args, env));
}
