import { RequestError, type FileErrorCode, type RequestErrorCode, type StartErrorCode } from '../../errors';
import type { ErrorHelp } from '../render/render';
import { nearestName } from './suggestions';

/** For each code that a user can see: the exit status of a program that ends with it, its meaning, and advice. */
type Rows = Readonly<
  Record<
    RequestErrorCode | StartErrorCode | FileErrorCode | 'INVARIANT',
    readonly [number | null, string, string]
  >
>;

const ROWS: Rows = {
  BAD_COMMAND: [2, 'there is no such command', 'help lists them'],
  BAD_ARGUMENT: [2, 'an argument is missing or malformed', 'the message says what is allowed'],
  TOO_LARGE: [
    2,
    'a key over 1 KiB, a value over 1 MiB, or a line over 2 MiB; nothing was stored',
    'split it into several logs',
  ],
  NOT_FOUND: [
    3,
    'there is no such log, as a quorum confirmed, or no such member',
    'info shows the last index, mokka-cluster members the members',
  ],
  TRIMMED: [
    15,
    'the log begins later: what was asked for was forgotten on every node',
    'the message says where it begins; backups and archives may hold what came before',
  ],
  POSITION_FOREIGN: [
    17,
    'the position to go on from is of another cluster: its data were restored from a backup, or removed',
    'look where the logs differ, and follow from there with the new identity, which info shows',
  ],
  NO_LEADER: [4, 'nothing was committed', 'try again; info says what is missing'],
  UNKNOWN_OUTCOME: [
    5,
    'no answer came in time: it may have been committed',
    'look for it before you try again; a change of members can be repeated',
  ],
  CONDITION_FAILED: [
    14,
    'the log, or the key’s, does not end where the push wants it to; nothing was stored',
    'read what came, then try again behind it',
  ],
  STORE_FULL: [
    16,
    'no quorum of the nodes has room on its disk for more logs; nothing was stored',
    'trim the log, or make room on the disks; info says which are full',
  ],
  INTERNAL: [6, 'a bug (a node ends with 1)', 'report it, with the log of the node'],
  INVARIANT: [
    6,
    'a rule of the algorithm does not hold: a bug (a node ends with 1)',
    'report it, with the log of the node',
  ],
  BUSY: [
    12,
    'more waits than a node takes at once: 256 MiB of adds, 16,384 reads; nothing was stored',
    'try again when some are answered',
  ],
  HISTORIES_DIFFER: [
    13,
    'the members that are needed hold other logs for committed; nothing was stored or told',
    'info says what to do',
  ],
  CHANGE_REFUSED: [
    18,
    'the members of the cluster cannot be changed like this now; nothing was changed',
    'the message says why, and what to do first',
  ],
  STALE_NONCE: [
    null,
    'a repeated append is too old for the log to show whether it was stored',
    'look for it in a backup; send since with new appends',
  ],
  NONCE_REUSED: [
    null,
    'another log has this idempotency key, or this session and nonce',
    'give each log a name of its own',
  ],
  UNAUTHENTICATED: [
    null,
    'HTTP only: the request has no token, or one that the node does not know',
    'mokka-cluster token create makes one; a command with --url takes it from MOKKA_TOKEN or --token-file',
  ],
  FORBIDDEN: [
    null,
    'HTTP only: the token has not the scope for it, or the Host of the request is another machine',
    'the detail says which',
  ],
  NODE_UNREACHABLE: [
    1,
    'no node runs there, it is not connected, has stopped, or does not answer',
    'start it, or name its directory by DATA_DIR and --node, or its address by --url',
  ],
  BAD_CONFIG: [
    2,
    'environment, options or cluster.json cannot be used, or Node.js or packages are missing',
    'the message names each fault and what is allowed',
  ],
  BAD_KEY: [2, 'a key file is missing, open to others or no key', 'the message says how to mend it'],
  PORT_TAKEN: [
    1,
    'another process listens on the address of the node',
    'stop what listens there, or choose another port',
  ],
  CANNOT_LISTEN: [1, 'the node cannot listen on its address', 'the message says why'],
  DATA_LOCKED: [1, 'another process uses the data directory', 'stop that process, or name another directory'],
  DATA_DAMAGED: [
    1,
    'the store is not what was written',
    'while a majority of the other members runs, remove the directory of the node and start it: it rejoins; else restore a backup',
  ],
  DATA_FOREIGN: [
    1,
    'the data are whole, and of another node or cluster, or of another version of mokka-cluster',
    'remove nothing: the message says whose they are and what to check (CLUSTER_CONFIG, INDEX, DATA_DIR), or which version reads them',
  ],
  STORE_FAILED: [
    1,
    'the disk is full, read-only or broken, holds no data of a node, or something stands in the place of the socket for commands',
    'mend it, then start again',
  ],
  TARGET_EXISTS: [7, 'a backup or restore would overwrite something', 'name another file or directory'],
  BACKUP_DAMAGED: [8, 'the backup is not what was written', 'take another copy, or an older backup'],
  BACKUP_FOREIGN: [
    9,
    'the file is no backup, or a later version wrote it',
    'name one that the command backup wrote, or restore it with the version that the message names',
  ],
  SAME_CLUSTER: [
    10,
    'the backup is of this very cluster',
    'a single member rejoins by itself; if all lost their data, restore each with --same-cluster',
  ],
  FILE_FAILED: [11, 'a file cannot be read or written', 'see that the disk has space and the user the right'],
};

const ERRORS: readonly ErrorHelp[] = Object.entries(ROWS).map(([code, [status, happened, advice]]) => ({
  code,
  status,
  happened,
  advice,
}));

/** Longer words are not compared with the codes. */
const CODE_LENGTH_MAX = 32;

/**
 * The exit status of a program that ends with this code. It is 1 for unknown codes, and for those that only the
 * library uses.
 */
export function statusOfCode(code: string): number {
  return ERRORS.find((error) => error.code === code)?.status ?? 1;
}

/** The word after `help` that lists all codes. */
const ALL = 'errors';

/**
 * The answer to `help CODE` and `help errors`; null for `help` alone. `names`: other words that may follow `help`.
 *
 * @throws RequestError BAD_ARGUMENT when the word is no code.
 */
export function parseErrorHelp(text: string, names: readonly string[] = []): readonly ErrorHelp[] | null {
  const word = text.trim();
  if (word === '') return null;
  if (word === ALL) return ERRORS;
  const found = ERRORS.filter(({ code }) => code === word.toUpperCase());
  if (found.length > 0) return found;
  const codes = ERRORS.map(({ code }) => code.toLowerCase());
  const nearest = word.length <= CODE_LENGTH_MAX ? nearestName(word, [...names, ...codes]) : null;
  const meant = nearest !== null && codes.includes(nearest) ? nearest.toUpperCase() : nearest;
  const advice = meant === null ? `help ${ALL} lists the codes` : `did you mean ${meant}?`;
  throw new RequestError(
    'BAD_ARGUMENT',
    `help takes nothing, the name of a command or the code of an error: ${advice}`,
  );
}
