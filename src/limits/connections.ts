/** Connections between nodes, and the frames on them. */

import { MiB } from './bytes';

/**
 * One frame between nodes, bytes. The largest message fits with its framing: an append with one entry of the
 * largest size.
 */
export const FRAME_BYTES_MAX = 4 * MiB;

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
 * Pause between two look-ups of a peer's host name, ms: short, since a name may get another address, and long
 * enough to spare the DNS server.
 */
export const NAME_LOOKUP_PAUSE_MS = 1000;

/**
 * How long TLS handshake and hello may take, ms. A connection that never ends them occupies one of the
 * HANDSHAKES_MAX slots.
 */
export const HANDSHAKE_MS_MAX = 5000;

/**
 * The first pause before reconnecting to a peer, ms. It grows by half each time, up to RETRY_MS_MAX. A
 * successful hello resets it.
 */
export const RETRY_MS_MIN = 50;

/** The longest pause before reconnecting to a peer, ms. */
export const RETRY_MS_MAX = 300;
