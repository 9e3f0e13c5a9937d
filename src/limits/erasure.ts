/** The limits of erasures, and of the rules that order them. */

/**
 * The rules of `retain.prefixes`. The order of a rule lists the longer prefixes, and all of them fit into an
 * entry.
 */
export const RULES_MAX = 100;

/** Requests to erase that may wait at one node. Those that wait together share the rewrite of each file. */
export const ERASURES_WAITING_MAX = 256;

/** A node remembers this many orders that it has carried out, so that a repeated request makes no new one. */
export const DONE_ORDERS_KEPT = 4 * ERASURES_WAITING_MAX;

/** The present records under `_mokka/` that an order can leave out. Their numbers fit into an entry. */
export const KEPT_RECORDS_MAX = 50_000;
