/** Connections between nodes, and the frames on them. */

import { KiB, MiB } from './bytes';

/**
 * One frame between nodes, bytes. The largest message fits with its framing: an append with one entry of the
 * largest size.
 */
export const FRAME_BYTES_MAX = 4 * MiB;

/**
 * The size limit, in bytes, of the first frame on a link: that of the hello message, with which a peer
 * introduces itself. So a peer that is no member cannot make the node allocate memory.
 */
export const HELLO_FRAME_BYTES_MAX = 64;

/**
 * Packets in one answer to a peer's request. An axon frame has at most 15 arguments, of which axon itself
 * uses two: an error and an id.
 */
export const ANSWER_PACKETS_MAX = 13;

/**
 * One packet, bytes: a frame without its framing (a meta byte, three lengths, error, id and the kind of
 * packet).
 */
export const PACKET_BYTES_MAX = FRAME_BYTES_MAX - 64;

/**
 * Unanswered bytes sent to one peer. Above this the link is dropped, and the log catches up later. TLS keeps
 * up to three copies of the data for a frozen peer, so a link costs less than 64 MiB.
 */
export const LINK_BYTES_UNANSWERED_MAX = 16 * MiB;

/**
 * Unanswered requests to one peer. This bounds axon's table of callbacks. axon keeps a callback for ever if
 * no answer comes, and never calls it if the connection is lost.
 */
export const LINK_REQUESTS_UNANSWERED_MAX = 16_384;

/** Bytes of answers to a member that does not read them. Above this its connection is closed. */
export const ANSWER_BYTES_WAITING_MAX = 16 * MiB;

/**
 * Answers that a member may leave unread before its connection is closed. A peer has no more requests in
 * flight. A limit in bytes is not enough, because small answers take more memory than their bytes.
 */
export const ANSWERS_WAITING_MAX = LINK_REQUESTS_UNANSWERED_MAX;

/**
 * A link is dropped when its peer owes answers and sends none for this time, ms: the peer is frozen or gone.
 * Longer than a slow sync.
 */
export const ANSWER_MS_MAX = 3000;

/**
 * When nothing was sent on a link for this time, ms, the node sends a request that only needs an answer.
 * Followers have nothing to say to each other, and a connection that is cut silently looks intact until
 * something is sent. One small frame a second costs nothing.
 */
export const KEEP_ALIVE_MS = 1000;

/**
 * How long connecting may take until TCP's answer, ms. After a healed partition, TCP alone would wait for up
 * to a minute.
 */
export const CONNECT_MS_MAX = 2000;

/**
 * Pause between two look-ups of a peer's host name, ms: short, since a name may get another address, and long
 * enough to spare the DNS server.
 */
export const NAME_LOOKUP_PAUSE_MS = 1000;

/**
 * A DNS look-up that takes longer than this, ms, is reported as the reason why a peer is not connected.
 * Normal ones take a fraction of it.
 */
export const NAME_UNRESOLVED_REPORT_MS = 1000;

/**
 * How long TLS handshake and hello may take, ms. A connection that never ends them occupies one of the
 * HANDSHAKES_MAX slots.
 */
export const HANDSHAKE_MS_MAX = 5000;

/** How long, in ms, the rest of a member's frame may take after its beginning. */
export const FRAME_MS_MAX = 5000;

/**
 * A connection is closed when it has received this many bytes more than UNDECRYPTED_RATIO_MAX allows for its
 * decrypted data. TLS is then buffering the bytes, or they are no frames. For comparison: a TLS record has 16
 * KiB, and a handshake with its tickets less than 8 KiB.
 */
export const UNDECRYPTED_BYTES_MAX = 256 * KiB;

/**
 * Bytes that a connection may receive for each byte that TLS has decrypted. The TLS record of a small frame
 * adds 22 bytes.
 */
export const UNDECRYPTED_RATIO_MAX = 4;

/**
 * How often each connection is checked against UNDECRYPTED_BYTES_MAX, ms. Connections that have not proven a
 * member's key may be many, and end soon. A member has proven its key, and each check of its connections
 * wakes an idle node.
 */
export const UNDECRYPTED_POLL_MS = { stranger: 50, member: 1000 };

/**
 * Accepted connections that have not yet proven to be a member's. One more closes the oldest, so that
 * strangers cannot keep members out.
 */
export const HANDSHAKES_MAX = 64;

/**
 * The first pause before reconnecting to a peer, ms. It grows by half each time, up to RETRY_MS_MAX. A
 * successful hello resets it.
 */
export const RETRY_MS_MIN = 50;

/** The longest pause before reconnecting to a peer, ms. */
export const RETRY_MS_MAX = 300;

/** A refused peer is logged once in this time, ms, not at each try. */
export const REFUSAL_LOG_MS = 60_000;
