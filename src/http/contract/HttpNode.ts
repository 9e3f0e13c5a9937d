import type { ServedNode } from '../../api';

/** The part of a node that the HTTP server needs. A TCPMokka has it. */
export interface HttpNode extends ServedNode {
  /** The same node as its servers use it, if it behaves differently for its own program. */
  readonly served?: ServedNode;
  /** Takes a warning for `problem` in `info`: that of a token file or a certificate which cannot be read. */
  addWarning?(warning: () => string | null): void;
}

/** The node's figures for Prometheus. */
export interface HttpMetrics {
  readonly contentType: string;
  text(): Promise<string>;
}
