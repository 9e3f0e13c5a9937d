import { z } from 'zod';

/** A line of a peers script. */
export const peerLevelSchema = z.object({
  peer: z.string(),
  inflight: z.number(),
  rate: z.number(),
  p50_ms: z.number().nullable(),
  p99_ms: z.number().nullable(),
});

/** The result of a peer of `--peers` with one number of adds in flight. */
export type PeerLevel = z.infer<typeof peerLevelSchema>;
