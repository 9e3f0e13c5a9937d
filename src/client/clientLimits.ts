/** Every limit of the client, with its unit and its reason. */

/**
 * How long a request is retried, over all nodes, unless its caller sets a deadline, ms: enough for a restart, or
 * several elections.
 */
export const CLIENT_DEADLINE_MS = 60_000;

/**
 * A connection on which nothing comes for this time, ms, is closed. A node answers a push within 10 s, and sends a
 * reader a sign of life at least every 15 s.
 */
export const CLIENT_IDLE_MS = 20_000;

/** A process that was stopped past a time limit gets as long again to read what has arrived, but at most this time, ms. */
export const CLIENT_WAKE_MS_MAX = 1_000;

/** The pause before the next try is random. Its maximum starts with this time, ms, and doubles with each failure. */
export const CLIENT_PAUSE_MS = 50;

/** The longest pause before a try or a probe, ms. So a client sends a few a second during an outage, and soon sees its end. */
export const CLIENT_PAUSE_MS_MAX = 500;

/** The longest pause for a Retry-After, ms. Proxies count requests by the minute at most, and a wrong date must not stop a client. */
export const CLIENT_RETRY_AFTER_MS_MAX = 60_000;

/** An answer is late after this time, ms, and twice its usual time. Then nodes are probed. An election takes a little longer. */
export const CLIENT_LATE_MS = 150;

/** After a late answer, a node counts as busy for this time, ms. While a thousand clients start, one turn of their process takes as long. */
export const CLIENT_BUSY_MS = 500;

/** A late request waits at most this long for a busy node, ms, because its connection may be lost. A thousand clients start in this time. */
export const CLIENT_BUSY_WAIT_MS_MAX = 3_000;

/** An answer that is overdue by this time, ms, counts as lost, even if its node seems healthy. A node's search for keys takes less. */
export const CLIENT_LOST_MS = 1_000;

/** Tries of one request that are open at once: the first, one that may only be slow too, and the newest. */
export const CLIENT_OPEN_TRIES_MAX = 3;

/** The pause between two probes grows by this factor. Doubling would notice the end of an election later. */
export const CLIENT_SEARCH_PAUSE_GROWTH = 1.25;

/** The time limit of a probe, ms: 1.5 s at the node, and a new connection over a long distance. */
export const CLIENT_PROBE_MS = 4_000;

/** Characters that the slowest link carries in a ms: 128 kbit/s. A body gets that much time before it is sent again. */
export const CLIENT_SLOWEST_LENGTH_PER_MS = 16;

/** The longest silence of a healthy stream, ms. It counts for nodes before 0.5.0, which name no time. */
export const CLIENT_KEEP_ALIVE_MS_MAX = 15_000;

/**
 * Requests other than appends that are in flight at once, unless `connect` gets another number. Further requests wait. A
 * quarter of what one node accepts.
 */
export const CLIENT_IN_FLIGHT_MAX = 64;

/** Long polls that may begin within this time, ms. Thousands of new connections at once would delay a leader's heartbeats. */
export const CLIENT_POLL_STARTS_MAX = 64;
export const CLIENT_POLL_START_MS = 100;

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

/**
 * Requests for gets that are in flight at once, at a node that lets gets share one. Further gets wait, and share the next. With four,
 * that wait is a small part of a round trip, and one slow answer holds up no other get.
 */
export const CLIENT_GET_REQUESTS_MAX = 4;

/** Characters of the keys in one such request; at least one key. Without control characters they stay below the 64 KiB that nodes allow a line. */
export const CLIENT_GET_KEYS_LENGTH_MAX = 16 * 1024;

/**
 * After such a request has failed, this many gets are sent alone. The number doubles with each failure in a row. So a failover costs
 * few requests, and so does a proxy that never passes one.
 */
export const CLIENT_GETS_ALONE_MIN = 16;
export const CLIENT_GETS_ALONE_MAX = 65_536;

/** How long a source is read without a turn of the event loop, ms. A request takes several turns. */
export const CLIENT_READ_SOURCE_MS = 10;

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

/** While requests go to a follower, the other endpoints are probed for the leader this often, ms. */
export const CLIENT_FIND_LEADER_MS = 2_000;

/** Idle connections of a process to one node: as many as the node keeps. With Node's 256, a thousand clients would keep reconnecting. */
export const CLIENT_IDLE_CONNECTIONS_MAX = 1100;

/** A stream of appends ends when the log has grown by this many logs. After twice as many, a node must search for each push. */
export const CLIENT_STREAM_LOG_GROWTH_MAX = 65_536;

/** Characters of an answer that are received before the caller reads them. Then the node must wait. */
export const CLIENT_READ_AHEAD_LENGTH = 64 * 1024;

/**
 * The pause after a conflict is random. Its maximum is this many times the duration of the attempt, so it grows with the load. It does not
 * grow with each conflict: those who have lost often would then wait longest.
 */
export const CLIENT_CONFLICT_PAUSE_ATTEMPTS = 16;

/** The longest such pause, ms. An attempt that has waited for an election must not pause many times as long. */
export const CLIENT_CONFLICT_PAUSE_MS_MAX = 1_000;

/** A repeated transaction holds up the others of its client and key for at most this time, ms. Its function may wait for anything. */
export const CLIENT_TURN_MS_MAX = 1_000;

/** No transaction is repeated in this last part of its deadline, up to CLIENT_TURN_MS_MAX. The deadline would leave its outcome unknown. */
export const CLIENT_LAST_SHARE_OF_DEADLINE = 0.1;

/** Characters of the keys in one renewal. With their escapes they stay below the 1 MiB that proxies allow by default. */
export const CLIENT_RENEWAL_KEYS_LENGTH_MAX = 128 * 1024;

/** A lock's signal aborts after this part of its time. The rest is for late timers, for clocks that differ, and for ending the work. */
export const CLIENT_LOCK_LIVE_SHARE = 0.9;

/** A lock is renewed after this part of its time. So a lock of 1 s has 700 ms left for an election. */
export const CLIENT_LOCK_RENEW_SHARE = 0.2;

/** A lock's requests are repeated after this part of its time at most. After an outage, several tries then fit into the pair's TTL. */
export const CLIENT_LOCK_RETRY_SHARE = 0.1;

/** A lock looks at the clock at least this often, ms. Timers do not count the time in which a machine was suspended. */
export const CLIENT_LOCK_CHECK_MS = 1_000;

/** After this many refusals in a row, a `hold` that has seen no pair meanwhile takes plain logs of its key for the cause. */
export const CLIENT_LOCK_REFUSALS_MAX = 3;

/** Of this many holds that follow each other in one client, one reads the key before its put. That lets a waiter of another client in. */
export const CLIENT_LOCK_TURNS_MAX = 4;

/** A `hold` that has ended waits this long for its put in flight, ms, and then deletes the pair. Otherwise the pair must expire. */
export const CLIENT_ABANDONED_PUT_MS = 1_000;

/** Lost locks that a client can take over, the latest ones. A key of another one is free when its pair has expired. */
export const CLIENT_LOST_LOCKS_MAX = 16_384;

/** The wall clock may gain this much on the monotonic one, ms, before a suspension is suspected. It has whole ms. */
export const CLIENT_CLOCK_NOISE_MS = 20;

/** The longest time that a timer accepts, ms. Longer waits have no timer. */
export const TIMER_MS_MAX = 2 ** 31 - 1;
