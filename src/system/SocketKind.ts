import type { Stats } from 'node:fs';
import type { Server, Socket } from 'node:net';

/**
 * Sockets for processes of one machine. Each is a file in a directory, which can be renamed and removed. Only
 * users who have access to that file can talk to the server.
 */
export interface SocketKind {
  /**
   * Makes the socket file, and lets the server listen. `serve` gets the connection of each client that is
   * admitted.
   */
  listen(server: Server, directory: string, name: string, serve: (client: Socket) => void): Promise<void>;

  /**
   * Connects to the server of a socket file.
   *
   * @throws the system's error. Its code is ETIMEDOUT when the server exists, but does not admit the client
   * in time.
   */
  connect(directory: string, name: string): Promise<Socket>;

  /**
   * Connects and closes at once. The server's process need not take part, so it may be suspended or busy.
   *
   * @throws the system's error. Its code is ECONNREFUSED or ENOENT when no process listens.
   */
  probe(directory: string, name: string): Promise<void>;

  /** Whether `listen` makes files of this kind. */
  isSocket(stats: Stats): boolean;
}
