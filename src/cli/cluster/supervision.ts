/**
 * A node's IPC messages to `npm start`. `leads`: the node leads, so the cluster has formed. `input-ended`:
 * the input of its prompt has ended, and all lines are answered. `serves`: it accepts commands; `page` is the
 * line with the address of its web page, or null without HTTP.
 */
export type NodeMessage =
  { readonly event: 'leads' | 'input-ended' } | { readonly event: 'serves'; readonly page: string | null };

/** Sends a message to this node's supervisor. A node that was started alone has none, and sends nothing. */
export function notifySupervisor(message: NodeMessage): void {
  // The callback takes the error when the supervisor has just ended, which 'disconnect' reports as well.
  process.send?.(message, undefined, undefined, () => undefined);
}
