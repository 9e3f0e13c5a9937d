import { z } from 'zod';
import { loadSchema } from '../cluster/libraryMessages';
/** The part of a system's npm client that the bench uses. */
export interface Client {
  /** Resolves when the system has acknowledged the log. */
  readonly append: (key: string, value: string) => Promise<unknown>;
  /** How many logs the system holds. */
  readonly count: () => Promise<number>;
}

/** All servers of the bench listen here. */
export const HOST = '127.0.0.1';

// The IPC messages between the bench and a client's process (clientMain.ts).

/** Which client talks to which server. */
const targetSchema = z.union([
  z.object({ client: z.literal('mokka'), ports: z.array(z.number()), token: z.string() }),
  z.object({ client: z.enum(['etcd', 'nats', 'postgres']), port: z.number(), peersDirectory: z.string() }),
  z.object({ client: z.enum(['bullmq', 'graphile']), port: z.number(), peersDirectory: z.string() }),
]);
export type Target = z.infer<typeof targetSchema>;

/** To the process: run this load. It answers as a library node does. The first target holds for all loads. */
export const toClient = z.object({ target: targetSchema, load: loadSchema });
export type ToClient = z.infer<typeof toClient>;
