/**
 * The keys of the private members that DurableLogStore has gained since 0.5.0. They are symbols, so that no
 * member that a user's program adds can overwrite them.
 */

export const UNSYNCED = Symbol('unsynced');
export const SYNCED_COMMIT_INDEX = Symbol('syncedCommitIndex');
export const FINISH_APPENDS = Symbol('finishAppends');
export const MAKE_ROOM = Symbol('makeRoom');
export const SYNCED = Symbol('synced');
export const FREE_SPACE = Symbol('freeSpace');
export const WRITE_RECEIPTS_AGAIN = Symbol('writeReceiptsAgain');
