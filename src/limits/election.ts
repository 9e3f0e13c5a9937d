/** Elections, and leaders that hand over. */

import { KiB } from './bytes';

/**
 * One packet of the election, bytes. The longest has the addresses of all members, up to 8 KiB. Longer JSON
 * is not parsed.
 */
export const ELECTION_PACKET_BYTES_MAX = 12 * KiB;

/**
 * How far a packet's term may raise a node's own term at once. A member cannot miss that many elections. So
 * one false packet cannot take the cluster to the last term that an entry can hold, after which no election
 * is possible.
 */
export const TERMS_AHEAD_MAX = 1_000_000;

/**
 * The longest sleep between two ticks of an idle node, ms. So a deadline, a trim or a failed disk is noticed
 * soon enough for a person.
 */
export const SLEEP_MS_MAX = 100;

/**
 * The longest time between two ticks while something waits, ms. Trims, expiries and retries go one step each
 * tick, so a long heartbeat would otherwise slow them down.
 */
export const TICK_MS_MAX = 10;

/**
 * A leader is idle when its log has not grown for this time, ms. Its followers have saved everything by then.
 */
export const IDLE_AFTER_MS = 1000;

/**
 * How long, in ms, a leader may take to hand over during a clean stop. If the election timeout is shorter,
 * that is the limit.
 */
export const HANDOVER_MS_MAX = 1000;

/**
 * A leader whose disk is full asks another node to lead after this time, ms, and then again at this interval.
 * The first pause lets the others report whether their disks are full too.
 */
export const FULL_LEADER_HANDOVER_MS = 2000;

/** Changes of members that wait for the leader on one node. People make them one by one. */
export const MEMBER_CHANGES_WAITING_MAX = 16;

/**
 * Requests for changes of members whose responses a leader remembers: more than can wait on all nodes
 * together.
 */
export const MEMBER_ANSWERS_MAX = 256;

/** A learner that lacks at most this many entries becomes a voter. A leader sends them within a few ms. */
export const LEARNER_BEHIND_MAX = 1000;

/**
 * How long, in ms, a node with a cluster.json and no data waits before it forms a new cluster. If the cluster
 * exists already, its members connect within RETRY_MS_MAX, or NAME_LOOKUP_PAUSE_MS.
 */
export const FORM_LISTEN_MS = 1000;

/**
 * Heartbeats that are added to FORM_LISTEN_MS, because a member's connection takes up to three round trips.
 */
export const FORM_LISTEN_HEARTBEATS = 3;

/**
 * How long, in ms, a node remembers that an unknown node with the same founding members has connected. A
 * member retries three times a second, and may restart in between.
 */
export const STRANGER_CALL_MS = 10_000;
