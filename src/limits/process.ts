/** A node's process, and `npm start`, which watches several. */

import { MiB } from './bytes';

/** Bytes of log records that wait for a reader of stderr. Above this, records are dropped and counted. */
export const LOG_BYTES_WAITING_MAX = MiB;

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
 * How long, in ms, a start waits for another process to release a port that it uses only by default. That
 * takes a few ms.
 */
export const PORT_LEFT_MS_MAX = 1000;

/**
 * How often, in ms, `npm start` in a terminal polls its nodes' states: soon for a person, and next to no work
 * for the nodes.
 */
export const STATUS_POLL_MS = 250;

/**
 * `npm start` shows a node as silent when it has not answered a status poll for this time, ms. Longer than a
 * slow sync.
 */
export const STATUS_SILENT_MS = 1500;

/**
 * A node that lacks at least this number of entries is shown as catching up. Fewer take no time that a person
 * notices.
 */
export const CATCH_UP_SHOWN_ENTRIES = 10_000;

/**
 * How long, in ms, a command typed in `npm start` waits for its node to start. A start takes one second, and
 * twenty on a very busy machine.
 */
export const NODE_START_MS_MAX = 60_000;

/**
 * How long, in ms, `startNode` waits for a timer to fire, to detect fake timers. Fake timers that advance
 * fire within 20 ms.
 */
export const TIMERS_CHECK_MS = 250;

/**
 * Turns of the event loop that `startNode` also waits for a timer, in case the process was blocked during
 * TIMERS_CHECK_MS.
 */
export const TIMERS_CHECK_TURNS = 100;
