/** The limits of erasures, and of the rules that order them. */

/**
 * A request waits this long for the members that erase, ms. It is then answered, long before a client or a
 * proxy gives up, and can be repeated.
 */
export const ERASURE_WAIT_MS = 5000;

/**
 * The rules of `retain.prefixes`. The order of a rule lists the longer prefixes, and all of them fit into an
 * entry.
 */
export const RULES_MAX = 100;
