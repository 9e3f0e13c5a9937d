/** The contract between the server and its routes, and the part of a node that they use. */
import type { z } from 'zod';
import type { ServedNode, StoredLogs } from '../../api';
import type { KeepAlives } from '../answers/KeepAlives';
import type { MemoryBudget } from '../answers/MemoryBudget';
import type { Scope } from '../access/tokenFile';
import type { HttpExchange } from '../answers/HttpExchange';

/** The parts that all routes share. */
export interface RouteContext {
  /**
   * The node that the routes call. For a token with prefixes, it is a wrapper that refuses calls outside
   * them.
   */
  readonly node: ServedNode;
  /**
   * Reads back the logs that a request has stored. Unlike through `node`, a token with prefixes needs no key
   * filter here.
   */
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

export interface DocumentedAnswer {
  readonly description: string;
  /** The description of each header. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The schema for each media type; null: plain text. For a stream it is that of one line or event. */
  readonly content?: Readonly<Record<string, z.ZodType | null>>;
  /** Replaces `content` for a caller that may send `Prefer: return=minimal`, if that changes the response. */
  readonly minimalContent?: Readonly<Record<string, z.ZodType>>;
}

/**
 * A path and method, with the function that serves it. The other fields describe it in the OpenAPI document.
 */
export interface Route {
  readonly method: 'get' | 'post' | 'put' | 'delete';
  /** The path as OpenAPI writes it: `/v1/log/{index}`. */
  readonly path: string;
  /** Whether the parameter at the end of the path may contain slashes. */
  readonly takesSlashes?: boolean;
  /** The route's name in OpenAPI. Generated clients name their functions after it. */
  readonly operationId: string;
  /** The scope that the caller's token needs; null if no token is needed. */
  readonly scope: Scope | null;
  readonly summary: string;
  readonly pathSchema?: z.ZodObject;
  readonly querySchema?: z.ZodObject;
  /** The description of each header. */
  readonly headers?: Readonly<Record<string, string>>;
  /** The schema for each media type. */
  readonly body?: Readonly<Record<string, z.ZodType>>;
  readonly answers: Readonly<Record<number, DocumentedAnswer>>;
  /**
   * Whether a request with this query waits for new logs. It then counts towards the node's limit of live
   * readers.
   */
  readonly isLive?: (query: HttpExchange['query']) => boolean;
  /**
   * Requests of this route begin before other waiting requests, and have a separate limit on their number. It
   * is set for renewals.
   */
  readonly isUrgent?: true;
  /** Answers the request. An error that it throws is answered with problem details (RFC 9457). */
  readonly serve: (exchange: HttpExchange, context: RouteContext) => Promise<void> | void;
}

/** The part of a route that a server needs. */
export type ServedRoute = Pick<
  Route,
  'method' | 'path' | 'takesSlashes' | 'scope' | 'headers' | 'isLive' | 'isUrgent' | 'serve'
>;

/** The part of a node that the HTTP server needs. A TCPMokka has it. */
export interface HttpNode {
  readonly served: ServedNode;
  /**
   * Registers a function whose warning, unless null, appears as `problem` in `info`. The server uses it for a
   * token file or a certificate that cannot be read.
   */
  addWarning(warning: () => string | null): void;
}

/** The node's metrics for Prometheus. */
export interface HttpMetrics {
  readonly contentType: string;
  /** The body of a response to `/metrics`. */
  text(): Promise<string>;
}
