/** Elections, and leaders that hand over. */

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
 * A leader whose disk is full asks another node to lead after this time, ms, and then again at this interval.
 * The first pause lets the others report whether their disks are full too.
 */
export const FULL_LEADER_HANDOVER_MS = 2000;

/** Changes of members that wait for the leader on one node. People make them one by one. */
export const MEMBER_CHANGES_WAITING_MAX = 16;

/**
 * How long, in ms, a node with a cluster.json and no data waits before it forms a new cluster. If the cluster
 * exists already, its members connect within RETRY_MS_MAX, or NAME_LOOKUP_PAUSE_MS.
 */
export const FORM_LISTEN_MS = 1000;

/**
 * Heartbeats that are added to FORM_LISTEN_MS, because a member's connection takes up to three round trips.
 */
export const FORM_LISTEN_HEARTBEATS = 3;
