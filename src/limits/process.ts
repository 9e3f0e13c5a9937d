/** A node's process, and `npm start`, which watches several. */

/**
 * The longest clean stop, ms. It is below the 5 s that are promised after SIGTERM. A longer stop is cut
 * short.
 */
export const STOP_MS_MAX = 4500;

/**
 * `npm start` kills a node that has not exited this many ms after SIGTERM. The node has had all of its
 * STOP_MS_MAX by then, and the promised 5 s have not passed.
 */
export const NODE_KILL_MS = STOP_MS_MAX + 300;

/** The longest stop of `npm start`, ms. It leaves a busy machine time to end the nodes that were killed. */
export const CLUSTER_STOP_MS_MAX = NODE_KILL_MS + 500;

/**
 * The part of a clean stop, ms, in which running commands may still be answered. Then the node disconnects
 * from its peers.
 */
export const STOP_ANSWERS_MS_MAX = 1500;

/**
 * A node that lacks at least this number of entries is shown as catching up. Fewer take no time that a person
 * notices.
 */
export const CATCH_UP_SHOWN_ENTRIES = 10_000;
