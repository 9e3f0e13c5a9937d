/** Every limit of the client, with its unit and its reason. */

/**
 * How long, in ms, a request is retried, over all nodes, unless its caller sets a deadline: enough for a
 * restart, or several elections.
 */
export const CLIENT_DEADLINE_MS = 60_000;

/**
 * A connection on which nothing comes for this time, ms, is closed. A node answers a push within 10 s, and
 * sends a reader a sign of life at least every 15 s.
 */
export const CLIENT_IDLE_MS = 20_000;

/**
 * The longest extension of a timeout, ms. If a timeout has passed while the process was suspended or blocked,
 * the wait is extended by that delay, so that responses which arrived meanwhile can be read.
 */
export const CLIENT_WAKE_MS_MAX = 1_000;

/**
 * The pause before the next try is random. Its maximum starts with this time, ms, and doubles with each
 * failure.
 */
export const CLIENT_PAUSE_MS = 50;

/**
 * The longest pause before a try or a probe, ms. So a client sends a few a second during an outage, and soon
 * sees its end.
 */
export const CLIENT_PAUSE_MS_MAX = 500;

/**
 * How often a read without `from` begins, with `trimmedAsMissing`. The first try finds the floor, and each
 * trim during a try costs another. The limit ends a read at nodes that refuse every position.
 */
export const CLIENT_START_TRIES_MAX = 16;

/**
 * The longest pause for a Retry-After, ms. Proxies count requests by the minute at most, and a wrong date
 * must not stop a client.
 */
export const CLIENT_RETRY_AFTER_MS_MAX = 60_000;

/**
 * A response counts as late after this time, ms, plus twice the usual response time. Then nodes are probed.
 * An election takes a little longer.
 */
export const CLIENT_LATE_MS = 150;

/**
 * After a late response, a node counts as busy for this time, ms. While a thousand clients start in one
 * process, a turn of its event loop takes as long.
 */
export const CLIENT_BUSY_MS = 500;

/**
 * A late request waits at most this many ms for a busy node, because its connection may be lost. A thousand
 * clients start in this time.
 */
export const CLIENT_BUSY_WAIT_MS_MAX = 3_000;

/**
 * An answer that is overdue by this time, ms, counts as lost, even if its node seems healthy. A node's search
 * for keys takes less time.
 */
export const CLIENT_LOST_MS = 1_000;

/** Tries of one request that are open at once: the first, one that may only be slow too, and the newest. */
export const CLIENT_OPEN_TRIES_MAX = 3;

/** The pause between two probes grows by this factor. Doubling would notice the end of an election later. */
export const CLIENT_SEARCH_PAUSE_GROWTH = 1.25;

/** The time limit of a probe, ms: 1.5 s at the node, and a new connection over a long distance. */
export const CLIENT_PROBE_MS = 4_000;

/**
 * Characters that the slowest link carries in a ms: 128 kbit/s. A body gets that much time before it is sent
 * again.
 */
export const CLIENT_SLOWEST_LENGTH_PER_MS = 16;

/**
 * The longest silence of a healthy stream, ms. It counts if a response lacks the header Mokka-Keep-Alive,
 * as behind a proxy that drops or hides it.
 */
export const CLIENT_KEEP_ALIVE_MS_MAX = 15_000;

/**
 * Requests other than appends that are in flight at once, unless `connect` gets another number. Further
 * requests wait. A quarter of what one node accepts.
 */
export const CLIENT_IN_FLIGHT_MAX = 64;

/**
 * Long polls that may begin within CLIENT_POLL_START_MS. Thousands of new connections at once would delay a
 * leader's heartbeats.
 */
export const CLIENT_POLL_STARTS_MAX = 64;

/** How long a new long poll counts towards CLIENT_POLL_STARTS_MAX, ms. */
export const CLIENT_POLL_START_MS = 100;

/** Calls that may wait for their turn. Further calls fail with BUSY: the program does not await its calls. */
export const CLIENT_WAITING_MAX = 16_384;

/**
 * How long, in ms, a `since` from a node may be used for pushes. If the log has since grown by more than
 * 131,072 logs, the node must search its log for each push. At full speed that many logs take 1.5 s.
 */
export const CLIENT_SINCE_MS = 1_000;

/**
 * How long, in ms, a node's NO_LEADER is named in later errors. A node waits 10 s for a leader before each
 * such answer, and tries at stopped nodes come between them.
 */
export const CLIENT_NO_LEADER_MS = 30_000;

/**
 * Characters of one answer, or of one of its lines: enough for a page of 1 MiB in which JSON escapes each
 * character.
 */
export const CLIENT_ANSWER_LENGTH_MAX = 8 * 1024 * 1024;

/** Appends in one request. That is enough for full speed. */
export const CLIENT_BATCH_LOGS_MAX = 4096;

/**
 * Characters of the lines in one batch of appends; at least one append is sent. That is enough for full
 * speed. With its escapes the request mostly stays below the 1 MiB that proxies allow by default.
 */
export const CLIENT_BATCH_LENGTH_MAX = 512 * 1024;

/**
 * Requests for gets that are in flight at once, at a node that lets gets share a request. Further gets wait,
 * and share the next. With four, that wait is a small part of a round trip, and one slow answer holds up no
 * other get.
 */
export const CLIENT_GET_REQUESTS_MAX = 4;

/**
 * Characters of the keys in one batch of gets; at least one key is sent. Without control characters they stay
 * below the 64 KiB that nodes allow for a line.
 */
export const CLIENT_GET_KEYS_LENGTH_MAX = 16 * 1024;

/**
 * After a batch of gets has failed, this many gets are sent alone. The number doubles with each failure in a
 * row. So a failover costs few extra requests, and so does a proxy that refuses every batch.
 */
export const CLIENT_GETS_ALONE_MIN = 16;

/** The most gets that are sent alone before a batch is tried again, however many batches have failed. */
export const CLIENT_GETS_ALONE_MAX = 65_536;

/**
 * How long, in ms, `appendMany` reads its iterable without yielding to the event loop. A request needs
 * several turns of the loop.
 */
export const CLIENT_READ_SOURCE_MS = 10;

/** Characters of an append's NDJSON line, apart from its key, value and idempotency key. */
export const CLIENT_LINE_LENGTH_OWN = 32;

/** Characters of the first batch of appends, at most. They take 4 s at 128 kbit/s. */
export const CLIENT_BATCH_LENGTH_FIRST = 64 * 1024;

/** Characters that a batch of appends may have even on the slowest link. */
export const CLIENT_BATCH_LENGTH_MIN = 4 * 1024;

/**
 * Batches grow until one takes this fraction of the client's timeout `idle`, and shrink if one takes twice as
 * long.
 */
export const CLIENT_BATCH_SHARE_OF_IDLE = 0.25;

/**
 * After a refused append, the next batch is limited to twice the number of appends that the refused batch
 * stored. That limit is never lower than this.
 */
export const CLIENT_BATCH_LOGS_AFTER_REFUSAL = 16;

/**
 * A batch is sent when no call has joined it for this many microtasks. A result passes each async function of
 * its caller in one to three microtasks. All these microtasks together take about a µs.
 */
export const CLIENT_GATHER_STEPS = 16;

/** While requests go to a follower, the other endpoints are probed for the leader this often, ms. */
export const CLIENT_FIND_LEADER_MS = 2_000;

/**
 * Idle connections of a process to one node: as many as the node keeps. With Node.js's default of 256, a
 * thousand clients would keep reconnecting.
 */
export const CLIENT_IDLE_CONNECTIONS_MAX = 1100;

/**
 * A stream of appends ends when the log has grown by this many logs. Its pushes share one `since`. After
 * twice as many logs, a node would have to search its log for each push.
 */
export const CLIENT_STREAM_LOG_GROWTH_MAX = 65_536;

/** Characters of an answer that are received before the caller reads them. Then the node must wait. */
export const CLIENT_READ_AHEAD_LENGTH = 64 * 1024;

/**
 * The pause after a transaction's conflict is random. Its maximum is this many times the duration of the
 * attempt, so it grows with the load. It does not grow with each conflict, or the transactions that have had
 * the most conflicts would wait longest.
 */
export const CLIENT_CONFLICT_PAUSE_ATTEMPTS = 16;

/**
 * The longest pause after a transaction's conflict, ms. An attempt that has waited for an election must not
 * pause many times as long.
 */
export const CLIENT_CONFLICT_PAUSE_MS_MAX = 1_000;

/**
 * After this many conflicts in a row without writes, a transaction trusts the pairs that it has read ahead.
 * Otherwise a function that only gets could fail for ever beside a writer. These conflicts cause no pause.
 */
export const CLIENT_READ_CONFLICTS = 3;

/**
 * How long, in ms, a retried transaction may hold up others of its client that had a conflict on the same
 * key. Without a limit, a function that hangs would block them all.
 */
export const CLIENT_RETRY_SLOT_MS_MAX = 1_000;

/**
 * A transaction begins no new attempt in this last fraction of its deadline, or in the last
 * CLIENT_RETRY_SLOT_MS_MAX if that is shorter. A deadline that passed during the commit would leave the
 * outcome unknown.
 */
export const CLIENT_LAST_SHARE_OF_DEADLINE = 0.1;

/**
 * The keys on which one client's transactions take turns. Few keys can be busy at once. On further keys,
 * transactions retry after a pause.
 */
export const CLIENT_CONTENDED_KEYS_MAX = 1_024;

/** A contended key is forgotten, with its last value, when it was not read for one to two such times, ms. */
export const CLIENT_CONTENDED_MS = 5_000;

/**
 * The attempts that wait for a turn on one key, not counting retries. In a longer queue, many waits would
 * time out together. Further attempts read at once, and those that write then queue as retries.
 */
export const CLIENT_TURN_WAITERS_MAX = 64;

/**
 * A run is discarded for a turn only within this first fraction of the deadline. The rest must cover a run
 * that is as long, the wait and the commit.
 */
export const CLIENT_DISCARD_SHARE_OF_DEADLINE = 1 / 3;

/** An attempt waits for its turn for at most this fraction of its time. The rest is for its own work. */
export const CLIENT_TURN_SHARE_OF_DEADLINE = 0.1;

/**
 * A function keeps its turn for this many round trips after its read. That allows a few more reads, and a
 * function that waits for another transaction holds up the others only briefly.
 */
export const CLIENT_TURN_ROUND_TRIPS = 4;

/** A longer read has probably waited for an election, and must not make turns and gaps as long, ms. */
export const CLIENT_ROUND_TRIP_MS_MAX = 250;

/** A key's turns stop when they have wasted this many round trips more than they had commits. */
export const CLIENT_WASTED_ROUND_TRIPS_MAX = 3 * CLIENT_TURN_ROUND_TRIPS;

/** They stop for the time of this many longest turns. So useless turns take about 1 % of the time. */
export const CLIENT_TURNS_CLOSED_FACTOR = 300;

/** The longest stop of a key's turns, ms. The program may use the key in another way by then. */
export const CLIENT_TURNS_CLOSED_MS_MAX = 30_000;

/**
 * After this many turns without a read, a client leaves the key alone for CLIENT_GAP_ROUND_TRIPS. Other
 * clients can commit only then: at any other time, a commit comes between their read and their own.
 */
export const CLIENT_TURNS_BEFORE_GAP = 16;

/** A longer gap lets other clients in sooner, but gives up more of the time that the turns have saved. */
export const CLIENT_GAP_ROUND_TRIPS = 5;

/**
 * For this time after another client's write of a key, each turn reads it, ms. With gaps alone, that client
 * would wait about five times as long.
 */
export const CLIENT_SHARED_KEY_MS = 5_000;

/** A transaction's function may be in a loop after this many reads. Without repeats it cannot make more. */
export const CLIENT_LOOP_READS = 256;

/**
 * The loop of a transaction's function seems endless after this time, ms. A loop over the items of an order
 * ends sooner.
 */
export const CLIENT_LOOP_MS_MAX = 1000;

/** CLIENT_LOOP_MS_MAX is cut to this share of the remaining deadline, so that another attempt fits. */
export const CLIENT_LOOP_SHARE_OF_DEADLINE = 1 / 8;

/**
 * The loop of a transaction's function also seems endless after this many reads. A recursion that branches
 * would otherwise fill the memory.
 */
export const CLIENT_LOOP_READS_MAX = 65_536;

/** Each read of a loop that was stopped rejects after this share of the time since that stop. */
export const CLIENT_LOOP_PAUSE_SHARE = 0.001;

/** A transaction's function that repeats its reads gives way to the event loop after this time, ms. */
export const CLIENT_LOOP_BLOCK_MS = 10;

/**
 * A transaction's function gets this time, ms, for its `catch` and `finally` after its reads were rejected.
 * Then the next attempt begins anyway, since the function may loop on.
 */
export const CLIENT_LOOP_END_MS = 100;

/**
 * After this many conflicts in a row with writes that a client began during a transaction's function, the
 * client finds out whether the function itself makes them. One such conflict is often chance.
 */
export const CLIENT_OWN_CONFLICTS = 2;

/**
 * Characters of the keys in one renewal. With their escapes they stay below the 1 MiB that proxies allow by
 * default.
 */
export const CLIENT_RENEWAL_KEYS_LENGTH_MAX = 128 * 1024;

/**
 * After this many renewals of a lock without an answer, the next uses a new connection. On a slow link, one
 * overdue answer is usual, and must not close the idle connections each time.
 */
export const CLIENT_RENEWALS_UNANSWERED_MAX = 2;

/**
 * Without a renewal, a lock's signal aborts after this fraction of its TTL. The rest is for late timers, for
 * clocks that differ, and for ending the work.
 */
export const CLIENT_LOCK_LIVE_SHARE = 0.9;

/** A lock is renewed after this fraction of its TTL. So a lock of 1 s has 700 ms left for an election. */
export const CLIENT_LOCK_RENEW_SHARE = 0.2;

/**
 * A lock's requests are retried after this fraction of its TTL at most. After an outage, several tries then
 * fit into the TTL.
 */
export const CLIENT_LOCK_RETRY_SHARE = 0.1;

/**
 * A lock checks whether its renewal is overdue at least this often, ms. Timers do not count the time in which
 * a machine was suspended.
 */
export const CLIENT_LOCK_CHECK_MS = 1_000;

/**
 * After this many refused puts in a row, with no pair seen meanwhile, a `hold` assumes that plain appends to
 * its key cause the refusals.
 */
export const CLIENT_LOCK_REFUSALS_MAX = 3;

/**
 * When one client takes a lock again and again, one in this many calls of `hold` reads the key before its
 * put. The delay gives waiters of other clients a chance.
 */
export const CLIENT_LOCK_TURNS_MAX = 4;

/**
 * The time for the last try of a `hold`, after its deadline, ms. Only an answer shows whether the lock is
 * taken or the cluster is down. A read and a put fit into this time, also between continents.
 */
export const CLIENT_LOCK_LAST_TRY_MS = 1_000;

/**
 * How long a stopped `keepHolding` waits for its work by default, ms. Docker kills a process that long after
 * SIGTERM.
 */
export const CLIENT_LOCK_GRACE_MS = 10_000;

/**
 * A cancelled `hold` waits this many ms for its put in flight, so that it can delete the pair. If the put
 * takes longer, the pair is left to expire.
 */
export const CLIENT_ABANDONED_PUT_MS = 1_000;

/**
 * How many of its latest lost locks a client remembers, so that it can take them again at once. For an older
 * one it must wait until the pair has expired.
 */
export const CLIENT_LOST_LOCKS_MAX = 16_384;

/**
 * The wall clock may gain this many ms on the monotonic clock before a suspension is suspected. The wall
 * clock counts only whole ms.
 */
export const CLIENT_CLOCK_NOISE_MS = 20;

/** The longest time that a timer accepts, ms. Longer waits have no timer. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** Characters of a key that an error's message shows. A key that is refused may have any length. */
export const CLIENT_SHOWN_KEY_LENGTH_MAX = 200;

/** The options that a process warns of. That is more than the client's own tables name. */
export const CLIENT_OPTION_WARNINGS_MAX = 1000;
