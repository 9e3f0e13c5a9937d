/** Data directories, and slow disks. */

/**
 * A write to disk that takes longer than this, ms, counts as hanging. Elections wait no longer for it, and
 * the watcher of the disk reports it.
 */
export const SLOW_WRITE_MS_MAX = 2000;
