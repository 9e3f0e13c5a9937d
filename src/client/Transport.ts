/** A request to one node. */
export interface OutgoingRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  /** Whether more of the body follows, by {@link Transfer.write}. */
  readonly staysOpen: boolean;
}

/** The head of an answer. */
export interface AnswerHead {
  readonly status: number;
  /** @param name in lower case */
  header(name: string): string | null;
}

/** A request that was begun, and its answer. */
export interface Transfer {
  readonly head: Promise<AnswerHead>;
  /** The next piece of the answer's body; null after the last. Call it after the head has come. */
  read(): Promise<string | null>;
  /** Sends more of a body that stays open; null ends it. `fetch` cannot do this. */
  write?(text: string | null): void;
  /** Closes the connection. Promises that wait need not settle. */
  abort(): void;
}

/** A way to send requests: `fetch`, or `node:http`. */
export type Transport = (url: string, request: OutgoingRequest) => Transfer;

/** No connection was made, so the node has certainly not got the request. */
export class NotSent extends Error {
  override readonly name = 'NotSent';
  constructor(cause: unknown) {
    super(reasonOf(cause), { cause });
  }
}

/** Describes an error of the network. `fetch` has the real reason in `cause`. */
export function reasonOf(thrown: unknown): string {
  const [outer, inner] = [fieldsOf(thrown), fieldsOf(fieldsOf(thrown).cause)];
  const texts = [inner.message, outer.message, inner.code, outer.code];
  return texts.find((text): text is string => typeof text === 'string' && text !== '') ?? String(thrown);
}

export function fieldsOf(thrown: unknown): { message?: unknown; code?: unknown; cause?: unknown } {
  return typeof thrown === 'object' && thrown !== null ? thrown : {};
}
