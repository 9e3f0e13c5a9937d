/** The nodes that a program of the shell talks to. */
export interface Cluster {
  /** The nodes' URLs, or the data directories of local nodes. */
  readonly endpoints: readonly string[];
  /** Whether they are nodes of this machine, whose sockets need no token. */
  readonly isLocal?: true;
  readonly token?: string | undefined;
  /** The certificates that https trusts, as PEM; undefined: those that Node.js trusts. */
  readonly ca?: string | undefined;
}
