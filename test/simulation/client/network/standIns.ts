/** The parts of `node:http` that the server uses. Node's own streams need `process.nextTick`, which is not simulated. */
import { EventEmitter } from 'node:events';

export type Headers = Readonly<Record<string, string>>;

/** Above this many unsent bytes, a writer is to wait for `drain`. */
const HIGH_WATER_BYTES = 16 * 1024;

/** A node's output on a connection. */
export type Reply =
  | { readonly kind: 'head'; readonly status: number; readonly headers: Headers }
  | { readonly kind: 'bytes'; readonly bytes: Buffer }
  | { readonly kind: 'continue' | 'end' | 'close' };

/** For `net.Socket`. It has no timeout: no schedule leaves a connection idle for a minute. */
export class SimulatedSocket extends EventEmitter {
  readable = true;
  destroyed = false;

  constructor(private readonly send: (reply: Reply) => void) {
    super();
  }

  reply(reply: Reply): void {
    if (!this.destroyed) this.send(reply);
  }

  setTimeout(): this {
    return this;
  }

  end(): void {
    this.destroy();
  }

  destroySoon(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    this.reply({ kind: 'close' });
    this.destroyed = true;
    setImmediate(() => this.emit('close'));
  }
}

/** For `IncomingMessage`. */
export class SimulatedRequest extends EventEmitter {
  readonly httpVersion = '1.1';
  complete = false;
  readableEnded = false;
  private readonly chunks: Buffer[] = [];
  private flows = false;

  constructor(
    readonly socket: SimulatedSocket,
    readonly method: string,
    readonly url: string,
    readonly headers: Headers,
  ) {
    super();
    this.on('newListener', (event) => {
      if (event === 'data') this.resume();
    });
  }

  get rawHeaders(): string[] {
    return Object.entries(this.headers).flat();
  }

  /** More of the body has come; null: its end. */
  push(chunk: Buffer | null): void {
    if (chunk === null) this.complete = true;
    else this.chunks.push(chunk);
    this.emit('readable');
    this.flow();
  }

  read(): Buffer | null {
    const chunk = this.chunks.shift() ?? null;
    if (this.complete && this.chunks.length === 0)
      queueMicrotask(() => {
        if (this.readableEnded) return;
        this.readableEnded = true;
        this.emit('end');
      });
    return chunk;
  }

  pause(): this {
    this.flows = false;
    return this;
  }

  resume(): this {
    this.flows = true;
    queueMicrotask(() => this.flow());
    return this;
  }

  private flow(): void {
    while (this.flows) {
      const chunk = this.read();
      if (chunk === null) return;
      this.emit('data', chunk);
    }
  }
}

/** For `ServerResponse`. As there, the head leaves with the first bytes. */
export class SimulatedResponse extends EventEmitter {
  headersSent = false;
  writableEnded = false;
  writableLength = 0;
  destroyed = false;
  closed = false;
  private status = 200;
  private readonly headers: Record<string, string> = {};
  private hasHeadLeft = false;
  private readonly onWritten: (() => void)[] = [];
  readonly socket: SimulatedSocket;

  constructor(readonly req: SimulatedRequest) {
    super();
    this.socket = req.socket.on('sent', this.sent).on('close', this.close);
  }

  get writableNeedDrain(): boolean {
    return this.writableLength >= HIGH_WATER_BYTES && !this.destroyed;
  }

  setHeader(name: string, value: string | number): void {
    if (this.headersSent) throw new Error(`${name} is set after the head`);
    this.headers[name.toLowerCase()] = String(value);
  }

  writeContinue(): void {
    this.socket.reply({ kind: 'continue' });
  }

  writeHead(status: number, headers: Readonly<Record<string, string | number>> = {}): this {
    for (const [name, value] of Object.entries(headers)) this.setHeader(name, value);
    this.status = status;
    this.headersSent = true;
    return this;
  }

  flushHeaders(): void {
    if (!this.hasHeadLeft) this.socket.reply({ kind: 'head', status: this.status, headers: this.headers });
    this.hasHeadLeft = this.headersSent = true;
  }

  write(chunk: string | Buffer, written = (): void => undefined): void {
    if (this.writableEnded && !this.destroyed) throw new Error('write after end');
    if (this.destroyed || chunk.length === 0) {
      queueMicrotask(written);
      return;
    }
    const bytes = Buffer.from(chunk);
    this.flushHeaders();
    this.writableLength += bytes.length;
    this.onWritten.push(written);
    this.socket.reply({ kind: 'bytes', bytes });
  }

  end(chunk: string | Buffer = '', finished?: () => void): void {
    if (this.writableEnded || this.destroyed) return;
    if (finished !== undefined) this.once('finish', finished);
    this.flushHeaders();
    this.write(chunk);
    this.writableEnded = true;
    this.socket.reply({ kind: 'end' });
  }

  destroy(): void {
    this.destroyed = true;
    this.socket.destroy();
  }

  private readonly sent = (): void => {
    const drains = this.writableNeedDrain;
    this.writableLength = 0;
    for (const written of this.onWritten.splice(0)) written();
    if (this.writableEnded) {
      this.emit('finish');
      this.close();
    } else if (drains) this.emit('drain');
  };

  private readonly close = (): void => {
    this.socket.off('sent', this.sent).off('close', this.close);
    this.closed = this.destroyed = true;
    for (const written of this.onWritten.splice(0)) written();
    this.emit('close');
    this.req.emit('close');
  };
}
