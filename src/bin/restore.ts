/** `mokka-cluster restore FILE`: creates the data directory of a stopped node from a backup. */
import { resolve } from 'node:path';
import { pointInWords, restoreOutput } from '../cli/backups/backupOutput';
import { chooseBackup, chooseEnd, laterEndWarnings, parseUntil, untilOf } from '../cli/backups/restoreChoice';
import { limitHeap } from '../cli/process/limitHeap';
import { commandOf, TIME_FORMS } from '../cli/shell/indexOrTime';
import { oneFile } from '../cli/shell/parseOptions';
import { defineProgram, JSON_OPTION, type Output } from '../cli/shell/Program';
import { restoreBackup, type RestoredBackup, type RestoredMembers } from '../backup/restoreBackup';
import { pathOf } from '../backup/SeriesReader';
import { readConfig, type NodeConfig } from '../config/ClusterConfig';
import { StartError } from '../shared/errors';
import { MEMBERS_MAX } from '../limits/config';
import { foundersOf } from '../config/members/clusterFingerprint';
import { memberNumbers } from '../config/members/Member';
import { escapeControls } from '../text/escapeControls';

const USAGE = `npx mokka-cluster restore [--same-cluster] [--until INDEX|TIME] [--json] FILE|FOLDER

Creates the data directory of a stopped node from a backup FILE, a series, or the last series in a FOLDER.
Use the same environment as for the node: INDEX, DATA_DIR, CLUSTER_CONFIG and so on.
Restore every member to the same point before you start any of them.
A TIME is like ${TIME_FORMS}. It must not be after the backup’s last entry.`;

export const program = defineProgram(USAGE, {
  options: {
    'same-cluster': {
      type: 'boolean',
      help: 'allow a backup of this same cluster; no member may use its old data again',
    },
    until: {
      type: 'string',
      value: 'INDEX|TIME',
      help: 'end with this log, or with the last one up to this time',
    },
    ...JSON_OPTION,
  },
  takesWords: true,
  run: async (values, words, { env, progress, err }, args) => {
    const { 'same-cluster': sameCluster = false } = values;
    const path = oneFile(words, 'restore FILE');
    const until = values.until === undefined ? undefined : parseUntil(values.until, args);
    limitHeap();
    const config = readConfig(env);
    const owner = { clusterId: foundersOf(config).fingerprint, publicKey: config.keys.publicKey };
    const members = changedMembers(config);
    const onChecked = (done: number, total: number): void => progress.count(done, total, 'entries checked');
    const file = await chooseBackup(path, onChecked);
    if (until === undefined) for (const warning of laterEndWarnings(path, file)) err(warning);
    const choice = { path, backup: file, callOf: callOf.bind(null, sameCluster), onProgress: onChecked };
    const restored = await restoreBackup({
      file,
      findEnd: until && (() => chooseEnd({ ...choice, until }).finally(() => progress.restart())),
      directory: config.dataDirectory,
      owner,
      sameCluster,
      members,
      onProgress: (done, total) => progress.count(done, total, 'entries'),
    });
    return until === undefined && typeof file === 'string'
      ? outputOfFile(restored, config)
      : outputWithCommand(restored, config, pathOf(file), sameCluster);
  },
});

/** The output for a whole file, which has no series to describe. */
function outputOfFile(restored: RestoredBackup, config: NodeConfig): Output {
  const others = otherMembers(config);
  const next = others === null ? '' : `; restore ${others} from this same file too, before any is started`;
  return restoreOutput(restored, config.dataDirectory, targetOf(config) + next);
}

/** Adds the last log, and the command that ends at the same entry. */
function outputWithCommand(
  restored: RestoredBackup,
  config: NodeConfig,
  path: string,
  sameCluster: boolean,
): Output {
  const { end } = restored;
  const { lines, result, warnings, status } = restoreOutput(restored, config.dataDirectory, targetOf(config));
  const until = untilOf(end);
  const from = resolve(path);
  const command = commandOf(callOf(sameCluster, until, from));
  const others = otherMembers(config);
  lines.push(end.logNumber === 0 ? 'it has no log' : `it ends with ${pointInWords(end)}`);
  if (others !== null)
    lines.push(
      `before any is started, restore ${others}, each with the variables of its node:`,
      escapeControls(command),
    );
  if (sameCluster && restored.clusterId !== foundersOf(config).fingerprint)
    warnings.push(
      'warning: --same-cluster was given, but this node is of another cluster: check CLUSTER_CONFIG',
    );
  const point = { lastIndex: end.logNumber, lastCreatedAt: end.createdAt, from, until, command };
  return { lines, result: { ...result, ...point }, warnings, status };
}

function callOf(sameCluster: boolean, until: string, path: string): string[] {
  return ['restore', ...(sameCluster ? ['--same-cluster'] : []), '--until', until, resolve(path)];
}

function targetOf({ dataDirectory, index }: NodeConfig): string {
  return `restored to ${dataDirectory} for node ${index}`;
}

function otherMembers(config: NodeConfig): string | null {
  const numbers = memberNumbers(config).filter((number) => number !== config.index);
  return numbers.length === 0 ? null : `the other members (INDEX ${numbers.join(', ')})`;
}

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
