import { z } from 'zod';

/**
 * The IPC messages between `npm start` and its nodes. A node that was started alone has no supervisor, and
 * sends nothing.
 */

/**
 * A node's messages. `leads`: the node leads, so the cluster has formed. `input-ended`: the input of its
 * prompt has ended, and all lines are answered. `serves`: it accepts commands; `page` is the line with the
 * address of its web page, or null without HTTP.
 */
const nodeMessage = z.discriminatedUnion('event', [
  z.object({ event: z.enum(['leads', 'input-ended']) }),
  z.object({ event: z.literal('serves'), page: z.string().nullable() }),
]);

export type NodeMessage = z.infer<typeof nodeMessage>;

/** Parses a message from a node; null if it is no {@link NodeMessage}. */
export function parseNodeMessage(message: unknown): NodeMessage | null {
  return nodeMessage.safeParse(message).data ?? null;
}

/** Sends a message to this node's supervisor, if it has one. */
export function notifySupervisor(message: NodeMessage): void {
  // The callback takes the error when the supervisor has just ended, which 'disconnect' reports as well.
  process.send?.(message, undefined, undefined, () => undefined);
}
