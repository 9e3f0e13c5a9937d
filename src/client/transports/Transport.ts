import type { AnswerHead } from '../answers/answers';

/** A request to one node. */
export interface OutgoingRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  /** Whether more of the body follows, by {@link Transfer.write}. */
  readonly staysOpen: boolean;
  /**
   * Closes the idle connections to this address first: a balancer may lead a new one to another node. `fetch`
   * cannot do this.
   */
  readonly reconnects?: boolean;
  /**
   * Whether other clients of this process may share the response, through SharedRequests. Only for requests
   * that change nothing.
   */
  readonly isShared?: boolean;
}

/** A request that was begun, and its answer. */
export interface Transfer {
  readonly head: Promise<AnswerHead>;
  /** The next piece of the answer's body; null after the last. Call it after the head has come. */
  read(): Promise<string | null>;
  /** The unread body if all of it has arrived, else null. This saves the timers of two reads. */
  rest?(): string | null;
  /** Sends more of a body that stays open; null ends it. `fetch` cannot do this. */
  write?(text: string | null): void;
  /** Until the next write, the connection does not keep the process alive. */
  unref?(): void;
  /** Whether {@link read} would not have to wait: a piece of the answer has come, or its end, or an error. */
  isReadable?(): boolean;
  /** Closes the connection. Promises that wait need not settle. */
  abort(): void;
}

/** A way to send requests: `fetch`, or `node:http`. */
export type Transport = (url: string, request: OutgoingRequest) => Transfer;

/** No connection was made, so the node has certainly not got the request. */
export class NotSent extends Error {
  override readonly name = 'NotSent';
  constructor(thrown: unknown) {
    const cause = thrown instanceof NotSent ? thrown.cause : thrown;
    super(reasonOf(cause), { cause });
  }
}

/** The part of Node's `process` that the client uses. Browsers have none. */
interface Runtime {
  readonly getBuiltinModule?: (name: string) => unknown;
  readonly on?: (event: string, listener: () => void) => unknown;
  readonly pid?: number;
  readonly versions?: Readonly<Record<string, string | undefined>>;
}

export function runtime(): Runtime {
  return (globalThis as { process?: Runtime }).process ?? {};
}

/** The part of `node:os` that the client uses. Its own types would need `@types/node` in a browser too. */
interface Os {
  hostname(): string;
  uptime(): number;
}

/** Reads something from `node:os`; undefined if there is no such module, or a sandbox refuses the call. */
export function fromOs<Result>(read: (os: Os) => Result): Result | undefined {
  const { getBuiltinModule, versions } = runtime();
  // Deno would ask for a permission.
  const os = versions?.['deno'] === undefined ? getBuiltinModule?.('node:os') : undefined;
  try {
    return read(os as Os);
  } catch {
    return undefined;
  }
}

/**
 * Deno and Bun 1.2 repeat a request that lost its connection, and report only the error of the second try.
 * Bun 1.5 does not.
 */
function mayRepeatRequests(): boolean {
  const { bun = '', deno } = runtime().versions ?? {};
  return deno !== undefined || /^(0|1\.[0-4])\./.test(bun);
}

/** The codes of Node.js, and then of Bun, for a connection that was never made. */
const NOT_CONNECTED: readonly unknown[] = [
  ...['ECONNREFUSED', 'ENOTFOUND', 'EAI_AGAIN', 'EHOSTUNREACH', 'ENETUNREACH', 'UND_ERR_CONNECT_TIMEOUT'],
  ...['ConnectionRefused', 'FailedToOpenSocket'],
];

/**
 * Whether an error proves that no connection was made. After any other, the node may have got the request.
 */
export function isNotConnected(thrown: unknown): boolean {
  if (mayRepeatRequests()) return false;
  const isProof = ({ code, syscall }: ReturnType<typeof fieldsOf>): boolean =>
    // A connection that was made can fail with such a code too, when it loses its route.
    syscall === undefined ? NOT_CONNECTED.includes(code) : syscall === 'connect' || syscall === 'getaddrinfo';
  const outer = fieldsOf(thrown);
  return isProof(outer) || isProof(fieldsOf(outer.cause));
}

/** Describes an error of the network. `fetch` has the real reason in `cause`. */
export function reasonOf(thrown: unknown): string {
  const outer = fieldsOf(thrown);
  const inner = fieldsOf(fieldsOf(thrown).cause);
  const texts = [inner.message, outer.message, inner.code, outer.code];
  return texts.find((text): text is string => typeof text === 'string' && text !== '') ?? String(thrown);
}

export function fieldsOf(thrown: unknown): {
  message?: unknown;
  code?: unknown;
  syscall?: unknown;
  cause?: unknown;
} {
  return typeof thrown === 'object' && thrown !== null ? thrown : {};
}

/** The message of a thrown value. An iterable, a codec or a signal may give any value as its reason. */
export function describeCause(cause: unknown): string {
  const text = fieldsOf(cause).message ?? cause;
  return typeof text === 'string' ? text : 'see the cause of this error';
}
