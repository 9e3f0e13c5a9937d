/** What the bench and a client's process ({@link file://./clientMain.ts}) tell each other. */
import { z } from 'zod';
import { loadSchema } from '../cluster/libraryMessages';

/** Which client talks to which server. */
const targetSchema = z.union([
  z.object({ client: z.literal('mokka'), port: z.number(), token: z.string() }),
  z.object({ client: z.enum(['etcd', 'nats', 'postgres']), port: z.number(), peersDirectory: z.string() }),
]);
export type Target = z.infer<typeof targetSchema>;

/** To the process: run this load. It answers as a library node does. The first target holds for all loads. */
export const toClient = z.object({ target: targetSchema, load: loadSchema });
export type ToClient = z.infer<typeof toClient>;
