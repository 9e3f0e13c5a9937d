/** The members of a cluster, and the files that configure it. */

import { KiB } from './bytes';

/**
 * Members of a cluster. Mokka tries every combination of a quorum's keys: 180 ms at seven, 3 s at eleven
 * (docs/consensus.md, mokka 11).
 */
export const MEMBERS_MAX = 7;

/** Members that a cluster.json may list after a change: each member, and a learner that replaces it. */
export const MEMBERS_LISTED_MAX = 2 * MEMBERS_MAX;

/**
 * The highest number of a member. A number is never used again, so this is also how many members a cluster
 * may have had. Nodes keep small lists by number, which a mistyped number must not make large.
 */
export const MEMBER_NUMBER_MAX = 99_999;

/**
 * The size, in bytes, of cluster.json or a key file. It is many times what seven members need. So a large
 * file at a wrong path is not read whole.
 */
export const CONFIG_FILE_BYTES_MAX = 64 * KiB;

/**
 * The wait for a pipe given as --token-file or --ca, ms. Its writer may ask a person for a passphrase first.
 */
export const PIPE_WAIT_MS_MAX = 60_000;

/** The pause, in ms, between two reads of a pipe given as --token-file or --ca. Nobody notices it. */
export const PIPE_POLL_MS = 10;

/**
 * Faults of the configuration that the error of a failed start lists. The message is one line, and nobody
 * corrects more at once.
 */
export const CONFIG_FAULTS_SHOWN_MAX = 20;

/** Shortest heartbeat, ms. Below it, timers and the sync of a vote take as long as the heartbeat itself. */
export const HEARTBEAT_MS_MIN = 10;

/** Longest heartbeat, ms. Above it, a dead leader is noticed only after half a minute. */
export const HEARTBEAT_MS_MAX = 10_000;

/** Longest election timeout, ms. */
export const ELECTION_TIMEOUT_MS_MAX = 60_000;

/**
 * An election timeout has at least this number of heartbeats, so that one late heartbeat does not depose a
 * healthy leader (Raft, 5.6).
 */
export const ELECTION_TIMEOUT_HEARTBEATS_MIN = 3;

/**
 * How long, in ms, a process may hold the lock of the token file before another one takes it. A change takes
 * one sync. A process that was only slow loses nothing, so this can be as short as a person likes to wait
 * after a process was killed with the lock.
 */
export const FILE_LOCK_HELD_MS = 2000;

/** The longest pause, in ms, between two checks of the token file's lock: about as long as a change takes. */
export const FILE_LOCK_POLL_MS = 40;

/**
 * How long, in ms, a command waits for the token file's lock in all. It is enough to fill the file with
 * tokens that are all created at once.
 */
export const FILE_LOCK_WAIT_MS_MAX = 60_000;
