import type { EventEmitter } from 'node:events';
import type { ListenOptions, Server, Socket as NetSocket } from 'node:net';
import * as axon from 'axon';

/** The used parts of axon 2.0.3's sockets, with the methods that subclasses override here. */
interface Socket extends EventEmitter {
  /** Connections that `send` uses. */
  socks: NetSocket[];
  server: Server | null;
  closing?: boolean;
  /** Pause before the next connect, ms. axon reads it right after it has emitted 'socket close'. */
  retry?: number;
  set(name: string, value: unknown): this;
  pack(args: unknown[]): Buffer;
  /** Takes over an accepted or new connection. */
  addSocket(raw: NetSocket): void;
  /**
   * Called once for each connection. For an accepted one it comes after `addSocket`, for a connecting one
   * before.
   */
  handleErrors(raw: NetSocket): void;
  connect(address: string): this;
  connect(port: number, host: string): this;
  /** Starts listening. axon passes any argument but a string on to the server's `listen`. */
  bind(address: string | ListenOptions): this;
  close(): unknown;
}

export type RepSocket = Socket;
export interface ReqSocket extends Socket {
  callbacks: Record<string, (...args: unknown[]) => void>;
  /** Number of the next request. */
  ids: number;
  id(): string;
  send(...args: unknown[]): void;
}

export const ReqSocket = axon.ReqSocket as new () => ReqSocket;
export const RepSocket = axon.RepSocket as new () => RepSocket;
