/** The contract between the server and its routes, and the part of a node that they use. */
import type { z } from 'zod';
import type { ServedNode, StoredLogs } from '../../api';
import type { KeepAlives } from '../answers/KeepAlives';
import type { MemoryBudget } from '../answers/MemoryBudget';
import type { Scope } from '../access/tokenFile';
import type { HttpExchange } from '../answers/HttpExchange';

/** The parts that all routes share. */
export interface RouteContext {
  /** For a token with prefixes, it refuses each call beyond them. */
  readonly node: HttpNode;
  /** Reads again the logs that a request has stored. Such a token may do that without naming their keys. */
  readonly writtenLogs: Pick<StoredLogs, 'page'>;
  /** Memory for the bodies of requests. */
  readonly bytes: MemoryBudget;
  /** Memory for the answers to reads. */
  readonly readBytes: MemoryBudget;
  /** Memory for answers to NDJSON lines that clients have not read yet. */
  readonly unread: MemoryBudget;
  readonly keepAlives: KeepAlives;
  readonly metrics: HttpMetrics | null;
  /** The address of each member's HTTP server, by the member's number; null if none is known. */
  readonly memberUrls: readonly (string | null)[];
}

/** One kind of answer of a route. */
export interface DocumentedAnswer {
  readonly description: string;
  /** The description of each header. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The schema for each media type; null: plain text. For a stream it is that of one line or event. */
  readonly content?: Readonly<Record<string, z.ZodType | null>>;
  /** The same for a caller that may send `Prefer: return=minimal`, if that changes the answer. */
  readonly minimalContent?: Readonly<Record<string, z.ZodType>>;
}

/** A path and method, with the function that serves it. The other fields describe it in the OpenAPI document. */
export interface Route {
  readonly method: 'get' | 'post' | 'put' | 'delete';
  /** As OpenAPI writes it: `/v1/log/{index}`. */
  readonly path: string;
  /** Whether the name at the end of the path may contain slashes. */
  readonly takesSlashes?: boolean;
  /** Generated clients name their functions by it. */
  readonly operationId: string;
  /** The scope that the caller's token needs; null if no token is needed. */
  readonly scope: Scope | null;
  readonly summary: string;
  readonly pathSchema?: z.ZodObject;
  readonly querySchema: z.ZodObject;
  /** The description of each header. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The schema for each media type. */
  readonly body?: Readonly<Record<string, z.ZodType>>;
  readonly answers: Readonly<Record<number, DocumentedAnswer>>;
  /** Whether a request with this query waits for new logs. It then has a slot among the node's readers. */
  readonly isLive?: (query: HttpExchange['query']) => boolean;
  /** For renewals: they begin before other waiting requests, and have slots of their own. */
  readonly isUrgent?: true;
  /** Answers the request. An error that it throws is answered as a problem. */
  readonly serve: (exchange: HttpExchange, context: RouteContext) => Promise<void> | void;
}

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
