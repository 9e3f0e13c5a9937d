import { REMEMBERED_PUSHES_MAX } from '../limits/log';
import { KiB, MiB } from '../limits/bytes';

/**
 * The length of each file of the journal, bytes. Each is read and checked at a start, which takes some 10 ms.
 * The largest entry or run fits after the longest header record, so no record needs a special file.
 */
export const JOURNAL_BYTES = 1.5 * MiB;

/**
 * The number of journal files at which a store waits for the sync of its segments. At full speed this many
 * files fill in half a second. Entries that are not committed may need more files, see UNCOMMITTED_BYTES_MAX.
 */
export const JOURNAL_FILES_MAX = 8;

/**
 * Bytes of appended entries that may wait for the journal's sync. Above this limit an append blocks. The
 * limit is four times what a leader sends a follower without a response, and a network disk writes it in a
 * fraction of a second.
 */
export const UNSYNCED_BYTES_MAX = 16 * MiB;

/**
 * A segment is closed when its entries reach this many bytes. So a long Raft log has few files, and a start
 * reads little of the open segment.
 */
export const SEGMENT_BYTES = 16 * MiB;

/**
 * Committed entries in memory are written to a segment when they reach this many bytes. Writing the content
 * of a whole journal file at once would delay other work.
 */
export const SEGMENT_WRITE_BYTES = 64 * KiB;

/**
 * Segments are synced after this many written bytes. The journal's own syncs wait for that, each for some
 * milliseconds. Each store draws its own value, from 75 % to 125 % of this one, so that stores on one disk do
 * not sync at the same time.
 */
export const SEGMENT_SYNC_BYTES = 512 * KiB;

/**
 * A full segment's index by key is built this many times faster than the next segment fills. So it is ready
 * soon, and each write does only a little of the work.
 */
export const CLOSING_PACE = 8;

/**
 * The size of a block, bytes: two pages. To read one entry of a segment, the store reads its whole block. A
 * block has at least one entry.
 */
export const BLOCK_BYTES = 8 * KiB;

/** The filters of segments that one step of a search for a key tests. That takes about 0.1 ms. */
export const FILTERS_A_STEP = 1024;

/** Bytes of the keys in memory that one step of a search for a prefix compares: some 20 µs of work. */
export const RECENT_KEYS_STEP_BYTES = 256 * KiB;

/**
 * Bytes of the matches of prefixes in segments that stay in memory, at least. A match takes one byte for each
 * entry of its segment, so this serves some 40 readers at different positions.
 */
export const KEPT_MATCHES_BYTES = 2 * MiB;

/**
 * Segments that a store keeps open. Most reads concern few segments, and a process may only open some 1,000
 * files.
 */
export const SEGMENT_FILES_OPEN_MAX = 16;

/**
 * File descriptors that a node's store sets aside: one for each open segment, and as many for journal,
 * marker, receipts and syncs.
 */
export const SPARE_DESCRIPTORS = 2 * SEGMENT_FILES_OPEN_MAX;

/**
 * The interval in ms at which a node checks the free space on its disk. If the disk fills up between two
 * checks, the reserved space is used.
 */
export const DISK_POLL_MS = 1000;

/**
 * How many ms after its start a node begins to write the file that reserves disk space. A start is busy
 * enough.
 */
export const RESERVE_AFTER_MS = 10_000;

/**
 * The pause in ms after each write to the file that reserves disk space. So the journal's syncs stay short,
 * and 64 MiB take seven seconds. Until then a node may have no space for what a full disk needs.
 */
export const RESERVE_STEP_MS = 100;

/**
 * The pause in ms before archiving a file is retried. So a retry comes soon after somebody has freed space,
 * and not too often for a disk that takes long to fail.
 */
export const ARCHIVE_RETRY_MS = 10_000;

/**
 * Archiving a file of 16 MiB that takes longer than this many ms is reported as a problem: the disk or the
 * connection to it hangs.
 */
export const ARCHIVE_SLOW_MS = 60_000;

/**
 * Bytes of entries that a conversion of an earlier format holds and writes at once: few syncs, and signals
 * are handled soon.
 */
export const CONVERSION_STEP_BYTES = MiB;

/**
 * How many receipts a store keeps, for its last trimmed entries: as many as a node remembers pushes. Each
 * takes 66 bytes, on disk and in memory.
 */
export const RECEIPTS_MAX = REMEMBERED_PUSHES_MAX;

/**
 * Bytes of entries that are read in one step to make their receipts, before their segment is trimmed. A step
 * blocks the node for a millisecond.
 */
export const RECEIPT_STEP_BYTES = 512 * KiB;

/**
 * While a trim collects receipts, it reads this many more bytes for each byte that is appended to segments.
 * So a trim keeps up with any rate of appends.
 */
export const RECEIPT_PACE = 4;

/** The sizes of a durable store's parts. Tests use smaller ones. */
export const STORE_LIMITS = {
  BLOCK_BYTES,
  CLOSING_PACE,
  JOURNAL_BYTES,
  JOURNAL_FILES_MAX,
  SEGMENT_BYTES,
  SEGMENT_SYNC_BYTES,
  SEGMENT_WRITE_BYTES,
};

export type StoreLimits = Readonly<typeof STORE_LIMITS> & {
  readonly UNSYNCED_BYTES_MAX?: number;
  readonly RECEIPTS_MAX?: number;
  readonly RECEIPT_STEP_BYTES?: number;
};
