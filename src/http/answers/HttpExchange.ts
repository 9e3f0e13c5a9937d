import type { IncomingHttpHeaders } from 'node:http';
import type { PushMarks } from '../../api';
import { toError } from '../../shared/errors';
import type { RequestError } from '../../shared/requestErrors';
import { HTTP_BYTES_OWN } from '../../limits/http';
import { problemAnswer, type HttpAnswer } from './problemAnswer';
import type { Release, MemoryBudget } from './MemoryBudget';
import type { Incoming, Outgoing } from './messages';

/**
 * After a refusal in the middle of a body, the connection is closed after this time, ms. Closed at once, it
 * would be reset, and the client might lose the answer.
 */
const HTTP_LINGER_MS = 2000;

/** The status of a success without a body. Its response has no Content-Length. */
const NO_CONTENT = 204;

/** The status for a cached copy that is still valid. Its response has no body and no Content-Length. */
const NOT_MODIFIED = 304;

const SINCE_HEADER = 'mokka-since';

/**
 * The abort reason of every request's signal. Without a reason, each abort would make an error with a stack
 * trace.
 */
const ENDED = new Error('the request has ended');

const allowAll = (): void => undefined;

/** One request and its answer. */
export class HttpExchange {
  /** Whether the request had a token that allows it. */
  isAuthorized = false;
  /**
   * Whether the server has so few requests of this kind that it lets clients keep theirs open for further
   * batches. The answer then has the header Mokka-Keep-Open.
   */
  mayStayOpen = false;
  /**
   * If set, {@link probeClient} calls this instead of sending 100 Continue. That is needed when the answer
   * has begun, or when nothing may be sent before the answer.
   */
  onProbe: (() => void) | null = null;
  /**
   * The error with which the rest of the request was refused; null if it was not. Only {@link refuse} sets
   * it.
   */
  refusal: RequestError | null = null;
  /**
   * Checks that the request may read the events with this prefix, by its second token if it has one. A server
   * without tokens allows all. @throws RequestError UNAUTHENTICATED, FORBIDDEN
   */
  checkReads: (keyPrefix: string) => void = allowAll;
  private ending: AbortController | null = null;

  constructor(
    readonly incoming: Incoming,
    readonly outgoing: Outgoing,
    /** The values of the route's path parameters. */
    readonly path: Readonly<Record<string, string>>,
    readonly query: Readonly<Record<string, string>>,
    private readonly node: { readonly logApi: PushMarks },
  ) {}

  /** Aborted when the client is gone, by {@link end}, or by {@link refuse}. */
  get signal(): AbortSignal {
    if (this.ending === null) {
      const ending = new AbortController();
      this.ending = ending;
      if (this.gone || this.refusal !== null) ending.abort(ENDED);
      else this.outgoing.once('close', () => ending.abort(ENDED));
    }
    return this.ending.signal;
  }

  /** Ends a request that waits or follows, because the server closes. Other work continues. */
  end(): void {
    this.ending?.abort(ENDED);
  }

  /**
   * Refuses the rest of a request that has begun. Its route takes no more of the body, sends no more logs,
   * and answers with this error. A change that is in flight still gets its true result.
   */
  refuse(error: RequestError): void {
    if (this.refusal !== null) return;
    this.refusal = error;
    this.end();
    const { incoming, outgoing } = this;
    outgoing.once('finish', () => {
      if (incoming.complete) return;
      // Close the connection. Otherwise a sender that reads no responses would never notice the refusal.
      const { socket } = incoming.resume();
      socket.end();
      setTimeout(() => socket.destroy(), HTTP_LINGER_MS).unref();
    });
  }

  /** @throws the error of {@link refuse} */
  throwIfRefused(): void {
    if (this.refusal !== null) throw this.refusal;
  }

  /** Whether the client requests only the head of an answer. Such a request never waits for logs. */
  get isHead(): boolean {
    return this.incoming.method === 'HEAD';
  }

  /** Whether the client speaks HTTP/1.0. */
  get isHttp10(): boolean {
    return this.incoming.httpVersion === '1.0';
  }

  /** Sends 100 Continue, if the client waits for that before it sends the body. */
  sendContinue(): void {
    if (expectsContinue(this.incoming.headers) && !this.isHttp10) this.outgoing.writeContinue();
  }

  /** Sends a client something without a meaning, to find out whether it is gone. */
  probeClient(): void {
    if (this.onProbe !== null) this.onProbe();
    // HTTP/1.0 allows nothing before an answer.
    else if (!this.outgoing.headersSent && !this.isHttp10) this.outgoing.writeContinue();
  }

  /** Whether the answer is over: it is sent, or the client is gone. */
  get gone(): boolean {
    return this.outgoing.destroyed || this.outgoing.closed;
  }

  /** Keeps reserved memory until the answer is sent or the client is gone. */
  holdUntilClosed(release: Release): void {
    if (this.gone) release();
    else this.outgoing.once('close', release);
  }

  /**
   * The header Mokka-Since, with the value that pushes may use as their `since` from now on. Without a token
   * there is no such header.
   */
  sinceHeader(): Readonly<Record<string, string>> {
    const { since } = this;
    return since === null ? {} : { [SINCE_HEADER]: since };
  }

  private get since(): string | null {
    return this.isAuthorized ? this.node.logApi.since : null;
  }

  /** Sends a whole answer. If the headers are sent already, only the body is sent. */
  answer({ status, headers, body }: HttpAnswer): void {
    const { outgoing } = this;
    if (this.gone) return;
    const all: Record<string, string | number> = Object.assign({}, headers);
    const { since } = this;
    if (since !== null) all[SINCE_HEADER] = since;
    if (status === NO_CONTENT || status === NOT_MODIFIED) {
      outgoing.writeHead(status, all).end();
      return;
    }
    // Until the client reads it, a long string would be in memory twice: as text, and as the bytes to send.
    const sent =
      typeof body !== 'string' ? body.toSend() : body.length > HTTP_BYTES_OWN ? Buffer.from(body) : body;
    all['content-length'] = typeof body === 'string' ? Buffer.byteLength(sent) : body.length;
    if (!outgoing.headersSent) outgoing.writeHead(status, all);
    endTogether(outgoing, sent);
  }

  /**
   * Responds with the status and JSON body for an error, or breaks off a response that has begun. An INTERNAL
   * error is also passed to `unexpected`.
   */
  fail(thrown: unknown, unexpected: (error: Error) => void): void {
    const answer = problemAnswer(thrown);
    if (answer.status === 500) unexpected(toError(thrown));
    if (this.outgoing.headersSent) this.outgoing.destroy();
    else this.answer(answer);
  }
}

/** Whether a client waits for 100 Continue before it sends its body. */
export function expectsContinue({ expect = '' }: IncomingHttpHeaders): boolean {
  return /\b100-continue\b/i.test(expect);
}

let due: { readonly outgoing: Outgoing; readonly body: string | Buffer }[] = [];

/**
 * Ends an answer whose headers are written, together with all other answers of this turn of the event loop.
 * So a client that waits for several answers wakes up once. To wake the client takes longer than to write an
 * answer.
 */
function endTogether(outgoing: Outgoing, body: string | Buffer): void {
  if (due.length === 0) setImmediate(endDue);
  due.push({ outgoing, body });
}

function endDue(): void {
  const ends = due;
  due = [];
  // If the client is gone, `end` would cause an error that nobody handles.
  for (const { outgoing, body } of ends) if (!outgoing.destroyed) outgoing.end(body);
}

/**
 * Sends the answer that `read` returns, once the budget has memory for it. An answer may have a megabyte, and
 * many requests may wait for memory. So a request that has to wait drops its answer, and reads it again when
 * it has the memory.
 *
 * @throws RequestError BUSY, or the request's refusal
 */
export async function respondWithinBudget(
  exchange: HttpExchange,
  bytes: MemoryBudget,
  read: () => Promise<HttpAnswer>,
): Promise<void> {
  let answer: HttpAnswer | null = await read();
  const { length } = answer.body;
  if (length > HTTP_BYTES_OWN) {
    let release = bytes.tryTake(length);
    if (release === null) {
      answer = null;
      release = await bytes.take(length);
    }
    exchange.holdUntilClosed(release);
    if (exchange.gone) return;
  }
  answer ??= await read();
  exchange.throwIfRefused();
  exchange.answer(answer);
}
