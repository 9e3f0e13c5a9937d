/** The head of a backup, as a node sends it over HTTP and through its socket. */
import { z } from 'zod';
import type { CommittedRange } from '../../api';
import { entryHashHex } from '../../entry/Entry';
import { encodePoint, HASH_BYTES, IDENTITY_BYTES, POINT_BYTES } from '../../entry/LogPoint';

const hexOf = (bytes: number): z.ZodString => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

export const backupHeadSchema = z
  .object({
    entries: z.int().positive().describe('the number of entries after the floor'),
    logs: z.int().nonnegative().describe('the number of logs among them'),
    clusterId: hexOf(32).describe('the fingerprint of the cluster'),
    headHash: hexOf(HASH_BYTES).describe('the hash of the last entry'),
    floor: hexOf(POINT_BYTES).describe('the last trimmed entry, as in a backup file'),
    identity: hexOf(IDENTITY_BYTES).nullable(),
    hasPairs: z.literal(true).exactOptional(),
    hasTransactions: z.literal(true).exactOptional(),
    hasErasures: z.literal(true).exactOptional(),
    isErasing: z.literal(true).exactOptional().describe('the node is not done with an erasure'),
    receipts: z.string().exactOptional().describe('the receipts of trimmed entries, in base64'),
  })
  .describe('The entries that a backup will have.');

export type BackupHeadJson = z.infer<typeof backupHeadSchema>;

export function backupHeadJson(range: CommittedRange, clusterId: string): BackupHeadJson {
  const { floor, last, ...rest } = range;
  return {
    entries: last.index - floor.index,
    logs: last.logNumber - floor.logNumber,
    clusterId,
    headHash: entryHashHex(last),
    floor: encodePoint(floor).toString('hex'),
    ...rest,
  };
}
