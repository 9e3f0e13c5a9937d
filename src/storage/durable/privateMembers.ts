/**
 * The keys of the private members that DurableLogStore has gained since 0.5.0. Their prefix keeps a program's
 * own members from overwriting them. `mokka/privateMembers.ts` says why they are no symbols.
 */

export const UNSYNCED = 'mokka-cluster:unsynced';
export const SYNCED_COMMIT_INDEX = 'mokka-cluster:syncedCommitIndex';
export const FINISH_APPENDS = 'mokka-cluster:finishAppends';
export const MAKE_ROOM = 'mokka-cluster:makeRoom';
export const SYNCED = 'mokka-cluster:synced';
export const FREE_SPACE = 'mokka-cluster:freeSpace';
export const INDEXES = 'mokka-cluster:indexes';
export const WRITE_RECEIPTS_AGAIN = 'mokka-cluster:writeReceiptsAgain';
