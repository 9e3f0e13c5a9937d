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
