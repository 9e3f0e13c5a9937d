import { connect, type Socket } from 'node:net';
import { SILENCE_MS_MAX } from '../load';
import { Window, type LoadLength, type WindowResult } from '../Window';

/** One request after another on each of some connections. */
export interface HttpRequests {
  readonly port: number;
  readonly connections: number;
  readonly length: LoadLength;
  /** The bytes of the request with this number. */
  readonly request: (number: number) => Buffer;
  /** The status that each answer must have. */
  readonly status: number;
}

/** A closed loop of requests. @throws Error when one is answered with another status, or none is for long. */
export function httpLoad({
  port,
  connections,
  length,
  request,
  status: expected,
}: HttpRequests): Promise<WindowResult> {
  const window = new Window(length, performance.now());
  const all: HttpConnection[] = [];
  let sent = 0;
  let idle = 0;
  let lastAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const done = new Promise<WindowResult>((resolve, reject) => {
    timer = setInterval(() => {
      if (performance.now() - lastAt > SILENCE_MS_MAX) reject(new Error('a node answers no request'));
    }, 1000);
    const next = (connection: HttpConnection): number => {
      const now = performance.now();
      if (window.take(1, now) > 0) connection.send(request(sent++));
      else if (++idle === connections) resolve(window.result());
      return now;
    };
    for (let count = 0; count < connections; count++) {
      let sentAt = 0;
      const connection: HttpConnection = new HttpConnection(
        port,
        (status) => {
          lastAt = performance.now();
          if (status !== expected) reject(new Error(`a request was answered ${status}, not ${expected}`));
          window.answered(lastAt, sentAt);
          sentAt = next(connection);
        },
        reject,
      );
      all.push(connection);
      sentAt = next(connection);
    }
  });
  return done.finally(() => {
    clearInterval(timer);
    for (const connection of all) connection.close();
  });
}

const HEAD_END = Buffer.from('\r\n\r\n');
const EMPTY = Buffer.alloc(0);

/** One answer: its status, and how long its body is, bytes. */
type OnAnswer = (status: number, bytes: number) => void;

/**
 * HTTP/1.1 on one connection, a request at a time. It shares two cores with the node that it loads, so it does little: it
 * takes an answer's status and its Content-Length, and skips the body.
 */
class HttpConnection {
  private readonly socket: Socket;
  private held: Buffer = EMPTY;
  /** Bytes of the body that are still to come; null before its head is whole. */
  private left: number | null = null;
  private status = 0;
  private bytes = 0;

  constructor(
    port: number,
    private readonly onAnswer: OnAnswer,
    onEnd: (error: Error) => void,
  ) {
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.socket.on('data', (chunk: Buffer) => this.take(chunk));
    this.socket.on('error', onEnd);
    this.socket.on('close', () => onEnd(new Error('the node closed a connection')));
  }

  send(request: Buffer): void {
    this.socket.write(request);
  }

  close(): void {
    this.socket.removeAllListeners('close');
    this.socket.destroy();
  }

  private take(chunk: Buffer): void {
    this.held = this.held.length === 0 ? chunk : Buffer.concat([this.held, chunk]);
    if (this.left === null) {
      const end = this.held.indexOf(HEAD_END);
      if (end === -1) return;
      const head = this.held.toString('latin1', 0, end);
      this.status = Number(head.slice(9, 12));
      this.bytes = Number(/\r\ncontent-length: (\d+)/i.exec(head)?.[1]);
      if (Number.isNaN(this.bytes)) throw new Error(`an answer without a length: ${head}`);
      this.left = this.bytes;
      this.held = this.held.subarray(end + HEAD_END.length);
    }
    if (this.held.length < this.left) return;
    this.held = this.held.subarray(this.left);
    this.left = null;
    this.onAnswer(this.status, this.bytes);
  }
}
