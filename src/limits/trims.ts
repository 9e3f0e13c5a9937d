/** When a leader trims the log, and the clocks that this depends on. */

import { MiB } from './bytes';

/**
 * When clocks differ by more than this, ms, one of them is wrong: a machine drifts less in a month. Time
 * zones that are mixed up differ by half an hour at least.
 */
export const CLOCK_APART_MS = 600_000;

/**
 * For this time, ms, after the time of a cluster has jumped, nothing is trimmed for its age. One hour is
 * little compared with days, and gives a person time to correct the clocks.
 */
export const CLOCK_JUMP_REST_MS = 3_600_000;

/** How often, in ms, a leader checks whether its log has more than the settings retain. */
export const RETAIN_POLL_MS = 60_000;

/**
 * For each byte of uncommitted entries, disks must have this many bytes to spare: one in the journal, one in
 * a segment, and one as a margin.
 */
export const SPARE_PER_UNCOMMITTED = 3;

/**
 * A follower reports the free space on its disk only below this many bytes. That is enough to copy the pairs
 * of one file before a trim, and for UNCOMMITTED_BYTES_MAX.
 */
export const AMPLE_SPACE_BYTES = 256 * MiB;
