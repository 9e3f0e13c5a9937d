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

/**
 * How many pauses after clock jumps (CLOCK_JUMP_REST_MS) a node remembers, to recognise one that is reported
 * again. Each member reports only one at a time.
 */
export const CLOCK_PAUSES_KNOWN_MAX = 64;

/**
 * Pauses of trimming whose ends are at most this far apart, ms, come from one clock jump that several members
 * saw. The clocks are read only once for them.
 */
export const CLOCK_SAME_JUMP_MS = 1000;

/**
 * A node that knew only some clocks may learn that the cluster's time is far ahead of the earliest one.
 * Either that clock was wrong, or the others have jumped. A node that has run longer knows which, and reports
 * a jump within this time, ms. Until then nothing is removed for its age.
 */
export const CLOCK_REPORT_WAIT_MS = 2000;

/**
 * A node reports its wall clock to all members when it has been set by more than this, ms: little compared
 * with CLOCK_APART_MS, and more than a time server usually corrects.
 */
export const CLOCK_SET_MS = 60_000;

/** How often, in ms, a leader checks whether its log has more than the settings retain. */
export const RETAIN_POLL_MS = 60_000;

/** The most files of its store that a leader examines in one check of `settings.retain`. */
export const RETAIN_PARTS_A_POLL = 64;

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

/**
 * Trim requests that may wait for the leader on one node. A person or a supervisor sends one only now and
 * then.
 */
export const TRIMS_WAITING_MAX = 16;

/**
 * With full disks, a trim waits only this long for its check, ms. A follower that was frozen gets a new
 * heartbeat meanwhile, which says whether the disks are still full.
 */
export const TRIM_CHECK_WAIT_MS = 1000;

/**
 * How often, in ms, a leader trims by `settings.retain` while disks are full, or by `retain.bytes` while the
 * log grows. Each check is a walk over file names and the index of pairs in memory.
 */
export const RETAIN_FULL_POLL_MS = 1000;

/**
 * How often, in ms, a leader checks for a trim while its store is near the limit in its settings: often
 * enough that the store does not fill up at 100 MiB a second. It also checks this often while it waits
 * for the first log to keep.
 */
export const RETAIN_EXCESS_POLL_MS = 100;

/**
 * Entries that a leader reads at a time when it searches its log for trims that were not carried out before
 * its restart. Each may be a read from disk.
 */
export const TRIM_SEARCH_STEP_ENTRIES = 16;

/**
 * On full disks, retention waits this long for the first log to keep, ms. Adds fail meanwhile. The read
 * usually takes one round trip.
 */
export const FIRST_KEPT_WAIT_MS = 5000;

/**
 * Disks that are still full this long after a trim, ms, need another one. Followers trim later than their
 * leader, and measure their disks once a second.
 */
export const TRIM_EFFECT_WAIT_MS = 3000;
