/** The limits of a consumer's records. A leader writes within them, and nodes read within them. */

/** The length of a name. With three bytes for each character, a record's key stays below 1 KiB. */
export const NAME_LENGTH_MAX = 256;

/** With this many keys behind that have no records, the main reader waits. The progress then has 300 kB. */
export const BEHIND_KEYS_MAX = 10_000;

/** The workers of one consumer. Its progress lists them. */
export const WORKERS_MAX = 1000;

/** The length of a worker's name for people. A host's name has at most 253 characters. */
export const INSTANCE_LENGTH_MAX = 300;

/** The length of an error's text in a record or a warning. */
export const ERROR_LENGTH_MAX = 1000;

/** The skipped events that a control record lists. It drops each once the leader has saved it as done. */
export const SKIPPED_MAX = 10_000;

/** The single dead events that it lists as revived, until they have run. Any number are revived at once. */
export const REVIVED_MAX = 1000;

/** The failing, the paused and the dead events on one page of a list. */
export const LISTED_EVENTS_MAX = 1000;

/** A longer record counts as too large. The longest real one, a progress, has two thirds of this. */
export const RECORD_LENGTH_MAX = 512 * 1024;

/**
 * A record with more commas and opening brackets is not parsed at all. A real one has about half as many.
 * A megabyte of brackets can block a node until it loses its leadership.
 */
export const RECORD_PARTS_MAX = 2 * Math.max(BEHIND_KEYS_MAX, SKIPPED_MAX);

/** The highest number in a record. No index is higher, and the next number is still a safe integer. */
export const RECORD_NUMBER_MAX = 2 ** 48;
