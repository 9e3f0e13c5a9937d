/** The routes that only the owner of a data directory has. They serve the shell of the same release. */

export const OWNER_PATHS = {
  backupHead: '/owner/backup/head',
  backupEntries: '/owner/backup/entries',
  tokensFile: '/owner/tokens-file',
} as const;

/**
 * Which entries a backup has. Only `confirmed` needs a leader.
 * - `confirmed`: the committed ones. The leader confirms first that none is missing.
 * - `unconfirmed`: those that the node knows to be committed.
 * - `all`: the node's whole log.
 */
export const BACKUP_EXTENTS = ['confirmed', 'unconfirmed', 'all'] as const;

export type BackupExtent = (typeof BACKUP_EXTENTS)[number];
