import { createHash } from 'node:crypto';
import { z } from 'zod';
import { IDENTITY } from '../../shared/contract';
import { IDENTITY_BYTES } from '../../entry/LogPoint';

const common = {
  clusterId: z.string(),
  publicKey: z.string(),
  membership: z.enum(['rejoining', 'voter']),
};
const marker = z.discriminatedUnion('format', [
  z.strictObject({ format: z.literal(3), ...common }),
  z.strictObject({
    format: z.literal(4),
    ...common,
    identity: z.string().regex(IDENTITY).nullable(),
  }),
]);

/**
 * The marker of a store that kept its log in LMDB. Release 0.1.0 wrote format 3. Versions between the
 * releases 0.1.0 and 0.2.0 wrote format 4.
 */
export type EarlierMarker = z.infer<typeof marker>;

/** Reads a marker's text; null when it is no marker of these formats. */
export function parseEarlierMarker(text: string): EarlierMarker | null {
  try {
    return marker.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

/**
 * The identity of the converted store's cluster; null: the node learns it from the log. A cluster of format 3
 * had no identity. Its members all derive the same one from the members' keys, however their logs end.
 */
export function convertedIdentity(earlier: EarlierMarker): string | null {
  if (earlier.format === 4) return earlier.identity;
  const hash = createHash('sha256').update(`mokka-converted 1\n${earlier.clusterId}`);
  return hash.digest('hex').slice(0, 2 * IDENTITY_BYTES);
}
