/**
 * Every limit of the HTTP server, with its unit and its reason. The limits of one push, page or reader are in
 * the other files of this folder.
 */

import { TRANSACTION_BYTES_MAX } from '../shared/limits';
import { KiB, MiB } from './bytes';

/**
 * Reads in progress at once, and as many requests that need no token. One more is refused (BUSY). A prompt
 * may have the same number of commands in flight. Each kind of request has a separate limit. So reads cannot
 * starve appends, programs cannot starve health probes, and requests without a token cannot starve programs.
 * Streams and long polls count towards READERS_MAX instead.
 */
export const HTTP_REQUESTS_MAX = 256;

/**
 * Requests for appends and other changes in progress at once. One more is refused (BUSY). A client has one
 * such request, or two for a moment, and a large fleet has a thousand clients.
 */
export const HTTP_CHANGES_MAX = 2048;

/**
 * Requests for renewals in progress at once. They have a separate limit, so that a backlog of other requests
 * cannot get them refused. Each client of a large fleet may hold locks.
 */
export const HTTP_RENEWALS_MAX = 2048;

/**
 * How long, in ms, a client may keep an NDJSON request open for later appends: less than proxies allow a
 * request.
 */
export const HTTP_KEEP_OPEN_MS = 10_000;

/**
 * With more changes in progress than this, the node stops sending the header Mokka-Keep-Open, which lets
 * clients keep their requests open. An open request counts towards HTTP_CHANGES_MAX even between two appends.
 */
export const HTTP_KEEP_OPEN_CHANGES_MAX = 1536;

/**
 * Read requests that may stay open at once. They have a separate limit, since they are mostly idle. Each
 * holds two times HTTP_BYTES_OWN at most. With the other reads they stay below KEY_READS_MAX.
 */
export const HTTP_OPEN_READS_MAX = 512;

/**
 * With more open read requests than this, the node stops sending the header Mokka-Keep-Open, which lets
 * clients keep them open.
 */
export const HTTP_KEEP_OPEN_READS_MAX = 384;

/**
 * Unanswered requests of one connection; their answers must be sent in order. One more closes the connection.
 * Otherwise one client that reads nothing could use up the server's limit of requests in progress.
 */
export const HTTP_PIPELINED_MAX = 32;

/**
 * Bytes of one JSON body, or of one NDJSON line: the largest log, with a margin for the characters that JSON
 * escapes.
 */
export const HTTP_BODY_BYTES_MAX = 2 * MiB;

/**
 * The JSON of one transaction, bytes. A transaction cannot be split, and JSON may escape each of its bytes
 * with six bytes. The rest is for the names of its fields, and for indentation.
 */
export const HTTP_TRANSACTION_BYTES_MAX = 6 * TRANSACTION_BYTES_MAX + 256 * KiB;

/**
 * Fields, items and brackets in one body or line. The largest transaction has 1,800, and a read a thousand.
 * Parsed, each takes up to a hundred times its length in memory.
 */
export const JSON_PARTS_MAX = 4096;

/**
 * Characters of an error's message. It may quote the request, and the longest advice has a quarter of this.
 */
export const HTTP_DETAIL_LENGTH_MAX = 4096;

/**
 * Bytes of one NDJSON request's lines that may be unanswered at once. No more lines are read until some are
 * answered. That is about as many short lines as a node may have in flight, so a distant leader does not slow
 * them down.
 */
export const NDJSON_WINDOW_BYTES_MAX = 4 * MiB;

/** A request reserves memory for its unanswered lines in blocks of this many bytes. */
export const NDJSON_WINDOW_STEP_BYTES = 128 * KiB;

/** The memory overhead of an NDJSON line, bytes: the node's state for it, and its answer. */
export const NDJSON_LINE_BYTES_OWN = 384;

/**
 * Bytes of request bodies that all connections together may hold. Answers and followed logs may hold as many
 * again. A request that finds none free waits, and fails with BUSY after HTTP_MEMORY_WAIT_MS_MAX. NDJSON
 * requests and readers wait for as long as it takes.
 */
export const HTTP_BYTES_MAX = 12 * MiB;

/**
 * Bytes that the bodies of all renewal requests together may hold: two of the longest bodies. Few renewals
 * need this memory, since HTTP_BYTES_OWN holds a thousand short keys.
 */
export const HTTP_RENEWAL_BYTES_MAX = 2 * HTTP_BODY_BYTES_MAX;

/**
 * Bytes of answers to NDJSON lines that clients have not read yet, over all requests together. Some clients,
 * such as Python's urllib, send a whole request before they read: 100,000 lines of 200 bytes have 40 MB of
 * answers.
 */
export const HTTP_UNREAD_BYTES_MAX = 64 * MiB;

/**
 * An NDJSON response's chunks of up to this many characters go straight to the socket. Even in UTF-8 they
 * cannot fill its buffer of 16 KiB.
 */
export const HTTP_DIRECT_CHUNK_LENGTH_MAX = 4 * KiB;

/** A request reserves memory for its unread answers in blocks of this many bytes. */
export const HTTP_UNREAD_STEP_BYTES = MiB;

/**
 * Bytes that each request may hold without reserving them from the memory that all requests share. So small
 * requests run at full speed, whatever other requests hold.
 */
export const HTTP_BYTES_OWN = 64 * KiB;

/** How long a request waits for memory, ms: less than clients wait for an answer. */
export const HTTP_MEMORY_WAIT_MS_MAX = 10_000;

/**
 * How often, in ms, a reader without new logs is sent an SSE comment or an empty line. It shows that the
 * connection works. Proxies close a silent connection much later than this.
 */
export const FOLLOW_COMMENT_MS = 10_000;

/**
 * A live reader's stream is ended after this many checks in a row at which the node knows no leader. There is
 * a check every FOLLOW_COMMENT_MS. An election takes a fraction of that time, and another node may have newer
 * logs.
 */
export const FOLLOW_CHECKS_WITHOUT_LEADER_MAX = 2;

/**
 * The shortest interval, in ms, of the fast keep-alives that a live reader can request. It is one tick of
 * their timer.
 */
export const KEEP_ALIVE_MS_MIN = 250;

/**
 * A new reader's interval of fast keep-alives is this many ms for each reader that gets them. So 10,000
 * readers cost about 4,000 writes a second.
 */
export const KEEP_ALIVE_MS_PER_READER = 1;

/**
 * Streams with fast keep-alives are ended when no quorum has confirmed the node's log for this many ticks of
 * KEEP_ALIVE_MS_MIN, if the node also reports a problem. Most elections take less time.
 */
export const UNCONFIRMED_TICKS_MIN = 2;

/**
 * Ticks without a quorum's confirmation after which streams with fast keep-alives are ended, if the node
 * reports no problem. The cluster may only be slow, so this allows four syncs of 500 ms.
 */
export const UNCONFIRMED_TICKS_MAX = 8;

/**
 * The headers of the answer to a resuming reader wait until a leader confirms that the reader's last log
 * exists, but at most this many ms.
 */
export const FOLLOW_POSITION_MS = 1000;

/**
 * A stream with a filter sends the index at which to continue when it has skipped this many logs, and
 * otherwise instead of its keep-alives. So a reader that continues elsewhere repeats a few ms of scanning,
 * and thousands of idle readers cost few writes.
 */
export const FOLLOW_SKIPPED_MAX = 10_000;

/**
 * A connection on which nothing is sent or received for this time, ms, is closed, since it counts towards the
 * limit of connections.
 */
export const HTTP_IDLE_MS = 60_000;

/**
 * After a refusal in the middle of a body, the connection is closed after this time, ms. Closed at once, it
 * would be reset, and the client might lose the answer.
 */
export const HTTP_LINGER_MS = 2000;

/**
 * A client that closes its half of the connection while it waits or follows may be gone. The node tests that
 * by sending something. This is the pause before the first test, ms; each next pause is twice as long. A
 * client that is gone gives up its slot by the second test. A client that still reads gets little extra data.
 */
export const HTTP_HALF_CLOSED_PROBE_MS = 500;

/**
 * The longest pause between those tests, ms. Without a limit, the pause would overflow a timer after 50 days.
 * It exceeds HTTP_IDLE_MS, so that the tests keep no idle connection open.
 */
export const HTTP_HALF_CLOSED_PROBE_MS_MAX = 2 * HTTP_IDLE_MS;

/**
 * How long, in ms, the headers of a request may take to arrive, counted from its first byte or from
 * connecting.
 */
export const HTTP_HEAD_MS = 10_000;

/** How often connections are checked against the header timeout, HTTP_HEAD_MS, in ms. */
export const HTTP_POLL_MS = 2000;

/**
 * Size, in bytes, of a request's first line and headers: many times what a token, an Idempotency-Key and a
 * browser's headers take.
 */
export const HTTP_HEAD_BYTES_MAX = 16 * KiB;

/**
 * The longest value of a log, and the longest JSON of logs, that becomes a string, in bytes. Longer ones are
 * only written into a Buffer, when they are sent.
 */
export const LOG_TEXT_LENGTH_MAX = 4096;

/**
 * Connections at once, not counting those of changes, renewals, open reads, streams and long polls. One more
 * closes the connection that has been idle for longest. A thousand idle ones take about 20 MB, and over TLS
 * three times as much.
 */
export const HTTP_CONNECTIONS_MAX = 1100;

/**
 * Connections that the operating system keeps until the node accepts them. The readers of a node that has
 * died all come at once.
 */
export const HTTP_BACKLOG = 4096;

/**
 * How long, in ms, a turn of the event loop begins requests. Their commits and answers take as long again. A
 * heartbeat is due every 50 ms.
 */
export const HTTP_TURN_MS = 15;

/**
 * Waiting requests that one turn of the event loop may begin: more than a fast machine begins in
 * HTTP_TURN_MS.
 */
export const HTTP_TURN_WAITING_MAX = 512;

/**
 * How long, in ms, accepting a burst of connections has priority over requests. A client considers a response
 * late after 150 ms.
 */
export const HTTP_ACCEPT_MS_MAX = 100;

/**
 * A burst of connections keeps its priority over requests only while turns of the event loop average less
 * than this, ms. An accept takes less time. If other work makes the turns long, requests would wait in vain.
 */
export const HTTP_ACCEPT_TURN_MS = 1.5;

/**
 * Connections in their TLS handshake, which need no token. One more closes the oldest. When a node has died,
 * a thousand of its readers may come at once.
 */
export const HTTPS_HANDSHAKES_MAX = 1100;

/** How long, in seconds, a client should wait before it tries a refused request again. */
export const RETRY_AFTER_S = 1;

/**
 * A node that lacks this number of its cluster's entries, or more, is not ready. Catching up on fewer takes a
 * fraction of a second.
 */
export const READY_BEHIND_ENTRIES = 10_000;

/**
 * How long, in ms, a request to `/livez` or `/readyz` waits for the node. A supervisor should wait longer.
 */
export const PROBE_MS_MAX = 1500;

/**
 * An Authorization header of up to this many characters is remembered for the connection's next request. The
 * tokens of this package fit, and many others.
 */
export const AUTHORIZATION_KEPT_LENGTH_MAX = 256;

/**
 * How often, in ms, the files of tokens and certificates are checked for changes. To a person, a new or
 * removed token takes effect at once.
 */
export const TOKENS_POLL_MS = 1000;

/**
 * A certificate that expires within this time, ms, is reported. Programs that renew certificates 30 days
 * before their end have failed by then.
 */
export const CERTIFICATE_SOON_MS = 14 * 24 * 60 * 60 * 1000;

/** Tokens in one file. The token of a request is compared with all of them. */
export const TOKENS_MAX = 256;

/**
 * The prefixes of one token, as bytes of JSON. Each refusal lists them, also for each of many lines. This is
 * enough for a hundred usual prefixes, or for one as long as a key.
 */
export const TOKEN_PREFIXES_BYTES_MAX = 2 * KiB;

/** How long, in seconds, a browser may remember the methods and headers that other origins may use. */
export const CORS_MAX_AGE_S = 600;

/**
 * How long `mokka-cluster health` waits for its node, ms: longer than the node's own check, and less than
 * supervisors allow.
 */
export const HEALTH_MS_MAX = 3000;

/**
 * The longest response that `mokka-cluster health` reads, characters. A response has some hundred characters,
 * and the description of a problem.
 */
export const HEALTH_LENGTH_MAX = 64 * KiB;
