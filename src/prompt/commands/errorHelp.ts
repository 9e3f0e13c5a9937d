import type { FileErrorCode, StartErrorCode } from '../../shared/errors';
import { badArgument, type RequestErrorCode } from '../../shared/requestErrors';
import type { ErrorHelp } from '../render/render';
import { nearestName } from './suggestions';

type Row = readonly [status: number | null, happened: string, advice: string];

/** All codes that a user can see. `status` is the exit status of a program that ends with the code. */
const ROWS: Record<RequestErrorCode | StartErrorCode | FileErrorCode | 'INVARIANT', Row> = {
  BAD_COMMAND: [2, 'there is no such command', 'help lists them'],
  BAD_ARGUMENT: [2, 'an argument is missing or malformed', 'the message says what is allowed'],
  TOO_LARGE: [
    2,
    'the key is over 1 KiB, the value over 1 MiB, the line over 2 MiB, or a transaction over its limits; nothing was stored',
    'split it into several logs',
  ],
  NOT_FOUND: [
    3,
    'there is no such log or pair (a quorum confirmed that), or no such member',
    'info shows the last index, and mokka-cluster members lists the members',
  ],
  TRIMMED: [
    15,
    'the requested logs were trimmed on every node',
    'the message says where the log begins; backups and archives may have the earlier logs',
  ],
  POSITION_FOREIGN: [
    17,
    'a position or index belongs to another cluster, because the data were restored from a backup or removed',
    'info shows the new identity: before a write, read again; to follow, find where the logs differ, and continue there',
  ],
  NO_LEADER: [4, 'nothing was committed', 'try again; info says what is missing'],
  UNKNOWN_OUTCOME: [
    5,
    'no answer came in time, so it may have been committed',
    'look for it before you try again; a change of members can be repeated',
  ],
  CONDITION_FAILED: [
    14,
    'the last log, the key’s last log or the pair does not have the index in the condition, or a condition of a transaction is false; nothing was stored',
    'read the newer logs or the pair, then try again with the new index',
  ],
  STORE_FULL: [
    16,
    'too few nodes have disk space for more logs or for a trim’s copies, or the pairs are at their limit; nothing was stored',
    'info says whether to trim the log, delete pairs, or free disk space',
  ],
  INTERNAL: [6, 'a bug (a node exits with status 1)', 'report it, with the log of the node'],
  INVARIANT: [
    6,
    'an internal check failed, which is a bug (a node exits with status 1)',
    'report it, with the log of the node',
  ],
  BUSY: [
    12,
    'the node is at its limit of waiting requests (256 MiB of adds, 16,384 reads), or the function of a transaction took too long; nothing was stored',
    'try again when some have finished',
  ],
  HISTORIES_DIFFER: [
    13,
    'the members disagree about which logs are committed; nothing was stored or read',
    'info says what to do',
  ],
  CHANGE_REFUSED: [
    18,
    'this change of members or of a consumer, a trim past a consumer, an erasure, or the first use of pairs or transactions, is not possible now; nothing was changed',
    'the message says why, and what to do first; trim --force also removes logs that a consumer needs',
  ],
  LOCK_LOST: [
    19,
    'the lock was not renewed in time, or its pair was changed; another holder may have it',
    'hold it again; if this is frequent, give it a longer TTL',
  ],
  STALE_NONCE: [
    null,
    'a repeated append is too old for the log to show whether it was stored',
    'look for it in a backup; give new appends an idempotency key',
  ],
  NONCE_REUSED: [
    null,
    'another log has this idempotency key, or this session and nonce',
    'a retry must send the same key and value as the first try; only a new log needs a new idempotency key or nonce',
  ],
  ERASED: [
    null,
    'the client was to read an event of a key, whose value is erased',
    'read from a later index, or pass onInvalid to go on without such events',
  ],
  UNAUTHENTICATED: [
    null,
    'HTTP only: the request has no token, or one that the node does not know',
    'mokka-cluster token create makes one; a command with --url takes it from MOKKA_TOKEN or --token-file',
  ],
  FORBIDDEN: [
    null,
    'HTTP only: the token lacks the required scope, a key is beyond its prefixes, or the Host header names another machine',
    'the detail says which',
  ],
  NODE_UNREACHABLE: [
    1,
    'the node is not running, is not connected, or does not answer',
    'start it, or select it with DATA_DIR and --node, or with --url',
  ],
  BAD_CONFIG: [
    2,
    'a variable, an option or cluster.json is invalid, or Node.js or packages are missing',
    'the message names each fault and what is allowed',
  ],
  BAD_KEY: [2, 'a key file is missing, invalid, or open to other users', 'the message says how to fix it'],
  PORT_TAKEN: [
    1,
    'another process listens on the address of the node',
    'stop what listens there, or choose another port',
  ],
  CANNOT_LISTEN: [1, 'the node cannot listen on its address', 'the message says why'],
  DATA_LOCKED: [1, 'another process uses the data directory', 'stop that process, or name another directory'],
  DATA_DAMAGED: [
    1,
    'the files of the store are damaged',
    'if a majority runs without this node, remove its directory and start it, so that it rejoins; otherwise restore a backup',
  ],
  DATA_FOREIGN: [
    1,
    'the data are intact, but belong to another node, cluster or version of mokka-cluster',
    'remove nothing: the message says whose they are and what to check (CLUSTER_CONFIG, INDEX, DATA_DIR), or which version reads them',
  ],
  STORE_FAILED: [
    1,
    'the disk is full, read-only or broken, the directory has no node’s data, or another file is in the way of the command socket',
    'fix the cause, then start again',
  ],
  TARGET_EXISTS: [
    7,
    'a backup or restore would overwrite something',
    'name another file or directory, or move the old one aside; stop a node before you move its directory',
  ],
  BACKUP_DAMAGED: [8, 'the backup is damaged', 'use another copy, or an older backup'],
  BACKUP_FOREIGN: [
    9,
    'the file is not a backup, or a later version wrote it',
    'name a file that mokka-cluster backup wrote, or restore it with the version that the message names',
  ],
  SAME_CLUSTER: [
    10,
    'the backup was taken from this same cluster',
    'a single member rejoins by itself; to restore all, stop them, move their data directories aside, and restore each with --same-cluster',
  ],
  FILE_FAILED: [
    11,
    'a file cannot be read or written',
    'check the path, the permissions and the free disk space',
  ],
};

const ERRORS: readonly ErrorHelp[] = Object.entries(ROWS).map(([code, [status, happened, advice]]) => ({
  code,
  status,
  happened,
  advice,
}));

/** The greatest length in characters of a word that is compared with the error codes for a suggestion. */
const CODE_LENGTH_MAX = 32;

/**
 * The exit status of a program that ends with this code. It is 1 for unknown codes, and for those that only
 * the library uses.
 */
export function statusOfCode(code: string): number {
  return ERRORS.find((error) => error.code === code)?.status ?? 1;
}

/** The exit status of a program that has worked, but whose result is incomplete. No code has it. */
export const INCOMPLETE_STATUS = 20;

/** The word after `help` that lists all codes. */
const ALL = 'errors';

/**
 * The answer to `help CODE` and `help errors`; null for `help` alone. `names`: other words that may follow
 * `help`.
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
  throw badArgument(`help takes the name of a command or an error code: ${advice}`);
}
