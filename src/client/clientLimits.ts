/** Every limit of the client, with its unit and its reason. */

/**
 * How long a request is retried, over all nodes, unless its caller sets a deadline, ms: enough for a restart, or
 * several elections.
 */
export const CLIENT_DEADLINE_MS = 60_000;

/**
 * A connection on which nothing comes for this time, ms, is closed. A node answers a push within 10 s, and sends a
 * follower a sign of life at least every 15 s.
 */
export const CLIENT_IDLE_MS = 20_000;

/** A process that was stopped past a time limit gets as long again to read what has arrived, but at most this time, ms. */
export const CLIENT_WAKE_MS_MAX = 1_000;

/**
 * Pause before the next try, ms. It is random. Its maximum starts with the first value and doubles with each failure,
 * up to the second.
 */
export const CLIENT_PAUSE_MS = 50;
export const CLIENT_PAUSE_MS_MAX = 2_000;

/**
 * Requests other than appends that are in flight at once, unless `connect` gets another number. Further requests wait. A
 * quarter of what one node accepts.
 */
export const CLIENT_IN_FLIGHT_MAX = 64;

/** Calls that may wait for their turn. Further calls fail with BUSY: the program does not await its calls. */
export const CLIENT_WAITING_MAX = 16_384;

/**
 * How long a since from a node may be used for pushes, ms. At full speed 131,072 logs take 1.5 s. After as many, the
 * node must search its log for each push.
 */
export const CLIENT_SINCE_MS = 1_000;

/**
 * Characters of one answer, or of one of its lines: enough for a page of 1 MiB in which JSON escapes each character.
 */
export const CLIENT_ANSWER_LENGTH_MAX = 8 * 1024 * 1024;

/**
 * Appends in one request, and characters of their lines; at least one append. That is enough for full speed. With
 * its escapes such a request mostly stays below the 1 MiB that proxies allow by default.
 */
export const CLIENT_BATCH_LOGS_MAX = 4096;
export const CLIENT_BATCH_LENGTH_MAX = 512 * 1024;

/** Characters of a line beside its key, value and name. */
export const CLIENT_LINE_LENGTH_OWN = 32;

/** Characters of the first batch, which takes 4 s at 128 kbit/s, and of a batch on the slowest link. */
export const CLIENT_BATCH_LENGTH_FIRST = 64 * 1024;
export const CLIENT_BATCH_LENGTH_MIN = 4 * 1024;

/** Batches grow until one takes this part of `idle`, and shrink if one takes twice as long. */
export const CLIENT_BATCH_SHARE_OF_IDLE = 0.25;

/** After a refusal the next request has twice as many appends as were stored before it, but may have this many. */
export const CLIENT_BATCH_LOGS_AFTER_REFUSAL = 16;

/**
 * A request leaves when no append has come for this many steps of promises. A result passes each async function of its caller
 * in one to three steps. All steps together take about a µs.
 */
export const CLIENT_GATHER_STEPS = 16;

/** While appends go to a follower, the roles of the other endpoints are requested this often, ms. */
export const CLIENT_FIND_LEADER_MS = 2_000;

/** The time limit of a request that no call waits for, ms. It may keep a process from ending for that long. */
export const CLIENT_PROBE_MS = 1_000;

/** The same for the requests that choose between `node:http` and `fetch`, ms. Through a distant proxy they take five round trips. */
export const CLIENT_CHOICE_PROBE_MS = 3_000;

/** After this many batches without a pause, the next ones share a request. A short program sends no probe for that. */
export const CLIENT_STREAM_AFTER_BATCHES = 8;

/**
 * Such a request takes no more batches after this time, ms, or this many characters. Each new one checks the token, and brings a
 * fresh `since` and role. Proxies limit the length of a request.
 */
export const CLIENT_STREAM_MS_MAX = 400;
export const CLIENT_STREAM_LENGTH_MAX = 256 * 1024;

/** If a node does not answer an open request, it is probed again after this time, ms. */
export const CLIENT_STREAM_PROBE_PAUSE_MS = 60_000;

/** Characters of an answer that are received before the caller reads them. Then the node must wait. */
export const CLIENT_READ_AHEAD_LENGTH = 64 * 1024;

/** Logs in a page by default, and at most, as nodes allow. */
export const PAGE_LOGS_DEFAULT = 100;
export const PAGE_LOGS_MAX = 1000;

/** Seconds that one request for a page may wait at a node, as nodes allow. A longer wait takes several requests. */
export const PAGE_WAIT_S_MAX = 50;

/** Bytes of an idempotency key, as nodes allow. */
export const IDEMPOTENCY_KEY_BYTES_MAX = 255;

/** The longest time that a timer accepts, ms. Longer waits have no timer. */
export const TIMER_MS_MAX = 2 ** 31 - 1;
