import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http';
import { Readable, Writable } from 'node:stream';
import type { AnswerHead } from '../client/answers/answers';
import { CLIENT_READ_AHEAD_LENGTH } from '../client/clientLimits';
import type { OutgoingRequest, Transfer } from '../client/transports/Transport';
import { NOTHING } from '../client/waits';
import type { Connection, Incoming, Outgoing } from '../http/answers/messages';

/**
 * The client's port, as both client and route report it. From equal ports the client concludes that there is
 * no proxy.
 */
const PORT = 0;

const NO_CONNECTION: Connection = {
  remotePort: PORT,
  readable: true,
  setTimeout: NOTHING,
  end: NOTHING,
  destroy: NOTHING,
  destroySoon: NOTHING,
};

/**
 * One request from a client to a route of the same process. The route reads `incoming`, and writes to
 * `outgoing`.
 */
export class DirectTransfer implements Transfer {
  readonly incoming: DirectRequest;
  readonly outgoing = new DirectAnswer();
  readonly head = this.outgoing.head;

  constructor(path: string, request: OutgoingRequest) {
    this.incoming = new DirectRequest(path, request);
    this.write(request.body ?? '');
    if (!request.staysOpen) this.write(null);
  }

  write(text: string | null): void {
    this.incoming.complete = text === null;
    this.incoming.push(text);
  }

  read(): Promise<string | null> {
    return this.outgoing.take();
  }

  abort(): void {
    this.incoming.destroy();
    this.outgoing.destroy();
  }
}

class DirectRequest extends Readable implements Incoming {
  readonly socket = NO_CONNECTION;
  readonly httpVersion = '1.1';
  readonly method: string;
  readonly headers: IncomingHttpHeaders;
  /** Empty, since routes use the raw headers only to recognise proxies. */
  readonly rawHeaders = [];
  complete = false;

  constructor(
    readonly url: string,
    { method, headers }: OutgoingRequest,
  ) {
    super({ read: NOTHING });
    this.method = method;
    this.headers = headers;
  }

  get headersDistinct(): Record<string, string[]> {
    return Object.fromEntries(Object.entries(this.headers).map(([name, value]) => [name, [String(value)]]));
  }
}

class DirectAnswer extends Writable implements Outgoing {
  readonly socket = NO_CONNECTION;
  private readonly sending = Promise.withResolvers<AnswerHead>();
  readonly head = this.sending.promise;
  readonly flushHeaders = NOTHING;
  readonly writeContinue = NOTHING;
  headersSent = false;
  private readonly headers: OutgoingHttpHeaders = {};
  /** The part of the body that the client has not taken yet. */
  private text = '';
  /** Lets the route write more; null if it need not wait. */
  private resume: (() => void) | null = null;
  private wake = NOTHING;

  constructor() {
    super({ decodeStrings: false });
    this.once('close', () => (this.headersSent ? this.wake() : this.sending.reject(cutShort())));
  }

  setHeader(name: string, value: string): void {
    this.headers[name] = value;
  }

  writeHead(status: number, more?: OutgoingHttpHeaders): this {
    const headers = Object.assign(this.headers, more);
    this.headersSent = true;
    this.sending.resolve({ status, localPort: PORT, header: (name) => headers[name]?.toString() ?? null });
    return this;
  }

  /** The next piece of the body; null after the last. */
  async take(): Promise<string | null> {
    while (this.text === '' && !this.closed) await new Promise<void>((resolve) => (this.wake = resolve));
    const { text, resume } = this;
    this.text = '';
    this.resume = null;
    resume?.();
    if (text !== '') return text;
    if (this.writableFinished) return null;
    throw cutShort();
  }

  /** Buffers a piece of the body. Each piece can be decoded alone, since routes write whole characters. */
  override _write(piece: string | Buffer, _encoding: string, done: () => void): void {
    this.text += piece.toString();
    if (this.text.length < CLIENT_READ_AHEAD_LENGTH) done();
    else this.resume = done;
    this.wake();
  }

  /**
   * An answer takes a turn of the event loop, as over a socket. A loop of calls would otherwise hold up the
   * node's timers.
   */
  override _final(done: () => void): void {
    setImmediate(done);
  }
}

function cutShort(): Error {
  return new Error('the answer was cut short');
}
