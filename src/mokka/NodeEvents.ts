import type { NodeModel } from 'mokka/dist/consensus/models/NodeModel';

/** A node's events, each with the values that its listeners get. */
export interface NodeEvents {
  /** The node's state or term, or the leader that it knows, has changed. */
  state: [];
  /**
   * The index of the last log that this node knows to be committed; emitted at each rise, not for each log.
   */
  commit: [index: number];
  /** Something failed, for instance a peer broke the protocol. The node keeps running. */
  error: [error: Error];
  /** The node has stopped for good; with no listener the process ends with the error. */
  fatal: [error: Error];
  /** This node listens for the other members. */
  listening: [];
  /** The link to a peer has connected or disconnected. */
  link: [publicKey: string, connected: boolean];
  /** A packet, and the member whose link it came on. */
  data: [packet: Buffer, publicKey: string];
  /** This node has learned its cluster's identity. */
  identity: [];
  /** A peer was added to the members. npm's Mokka emits this event. */
  join: [peer: NodeModel];
  /** A peer was removed from the members. npm's Mokka emits this event. */
  leave: [peer: NodeModel];
}

/**
 * Calls listeners. An error that a listener throws is an error of its program, not of this node. So it is
 * thrown again as an uncaught error, and the node continues its work.
 */
export function leaveUncaught(emit: () => void): void {
  try {
    emit();
  } catch (thrown) {
    process.nextTick(() => {
      throw thrown;
    });
  }
}
