/**
 * The parts of Node's IncomingMessage and ServerResponse that routes use. The in-memory requests of
 * `node.log` have only these.
 */
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import type { Readable, Writable } from 'node:stream';

type Head = 'method' | 'url' | 'httpVersion' | 'headers' | 'headersDistinct' | 'rawHeaders';

export interface Incoming extends Readable, Pick<IncomingMessage, Head | 'complete'> {
  readonly socket: Connection;
}

export interface Outgoing extends Writable {
  readonly socket: Connection | null;
  readonly headersSent: boolean;
  readonly chunkedEncoding?: boolean;
  setHeader(name: string, value: string): void;
  writeHead(status: number, headers?: OutgoingHttpHeaders): this;
  flushHeaders(): void;
  writeContinue(): void;
}

export interface Connection {
  readonly readable: boolean;
  readonly remotePort?: number | undefined;
  setTimeout(ms: number): void;
  end(): void;
  destroy(): void;
  destroySoon(): void;
  /** Only a socket can be closed on one side. */
  once?(event: 'end', listener: () => void): unknown;
  off?(event: 'end', listener: () => void): unknown;
}
