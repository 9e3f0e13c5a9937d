/**
 * A transaction's function may be in an endless loop once it has repeated this many reads, each after the
 * result of the one before. An ordinary function repeats a few.
 */
export const CLIENT_LOOP_ROUNDS = 256;

/**
 * A transaction's function may also be in an endless loop after this many reads in all. A recursion that
 * branches would fill the memory before it has made CLIENT_LOOP_ROUNDS.
 */
export const CLIENT_LOOP_READS = 16_384;

/** A transaction's function that repeats its reads gives way to the event loop after this time, ms. */
export const CLIENT_LOOP_BLOCK_MS = 10;

/**
 * A transaction's function gets this time, ms, for its `catch` and `finally` after its reads were rejected.
 * Then the next attempt begins anyway, since the function may loop on.
 */
export const CLIENT_LOOP_END_MS = 100;

/**
 * After this many conflicts in a row with writes that a client began during a transaction's function, the
 * client finds out whether the function itself makes them. One such conflict is often chance.
 */
export const CLIENT_OWN_CONFLICTS = 2;
