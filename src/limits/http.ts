/** The limits of the HTTP server that users meet, or that several of its files share. */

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
 * Bytes of a JSON body that is no write. A long write reserves this much first: the largest log, with a
 * margin for the usual escapes.
 */
export const HTTP_BODY_BYTES_MAX = 2 * MiB;

/**
 * The JSON of one log or transaction, bytes. Neither can be split, and JSON may escape each of its bytes
 * with six bytes. The rest is for the names of its fields, and for indentation.
 */
export const HTTP_WRITE_BYTES_MAX = 6 * TRANSACTION_BYTES_MAX + 256 * KiB;

/**
 * Fields, items and brackets in one body or line. The largest transaction has 1,800, and a read a thousand.
 * Parsed, each takes up to a hundred times its length in memory.
 */
export const JSON_PARTS_MAX = 4096;

/**
 * Bytes of one NDJSON request's lines that may be unanswered at once. No more lines are read until some are
 * answered. That is about as many short lines as a node may have in flight, so a distant leader does not slow
 * them down.
 */
export const NDJSON_WINDOW_BYTES_MAX = 4 * MiB;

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
 * A connection on which nothing is sent or received for this time, ms, is closed, since it counts towards the
 * limit of connections.
 */
export const HTTP_IDLE_MS = 60_000;

/**
 * How long, in ms, the headers of a request may take to arrive, counted from its first byte or from
 * connecting.
 */
export const HTTP_HEAD_MS = 10_000;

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
 * A node that lacks this number of its cluster's entries, or more, is not ready. Catching up on fewer takes a
 * fraction of a second.
 */
export const READY_BEHIND_ENTRIES = 10_000;

/**
 * How often, in ms, the files of tokens and certificates are checked for changes. To a person, a new or
 * removed token takes effect at once.
 */
export const TOKENS_POLL_MS = 1000;

/**
 * How long the tokens of a file stay valid when it has changed and cannot be parsed, ms. That is time to mend
 * a typing error. The change may have removed a stolen token.
 */
export const TOKENS_GRACE_MS = 60_000;

/** Tokens in one file. The token of a request is compared with all of them. */
export const TOKENS_MAX = 256;

/**
 * The prefixes of one token, as bytes of JSON. Each refusal lists them, also for each of many lines. This is
 * enough for a hundred usual prefixes, or for one as long as a key.
 */
export const TOKEN_PREFIXES_BYTES_MAX = 2 * KiB;
