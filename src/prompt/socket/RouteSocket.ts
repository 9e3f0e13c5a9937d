import type { Socket } from 'node:net';
import type { ServedNode } from '../../api';
import type { HttpServer } from '../../http/HttpServer';
import { toError } from '../../shared/errors';
import { PrivateSocket } from './PrivateSocket';
import { ROUTE_SOCKET_NAME } from './socketNames';

/**
 * Serves the routes of HTTP to the shell, on a socket in the data directory. They are loaded at the first
 * connection, since a node without HTTP may never need them.
 */
export class RouteSocket {
  private readonly socket: PrivateSocket;
  private server: HttpServer | null = null;

  constructor(
    directory: string,
    private readonly node: ServedNode,
    private readonly tokensFile: string | null,
    private readonly unexpected: (error: Error) => void,
  ) {
    this.socket = new PrivateSocket(directory, ROUTE_SOCKET_NAME);
  }

  /** This process must have locked the directory. @throws StartError STORE_FAILED */
  open(): Promise<void> {
    return this.socket.open((client) => void this.serve(client));
  }

  /** Stops as {@link HttpServer.stop} does. */
  async stop(deadline: number): Promise<void> {
    this.socket.close();
    await this.server?.stop(deadline);
  }

  private async serve(client: Socket): Promise<void> {
    try {
      const { ownerServer } = await import('../../http/ownerServer');
      if (!this.socket.isOpen || client.destroyed) client.destroy();
      else (this.server ??= ownerServer(this.node, this.tokensFile, this.unexpected)).accept(client);
    } catch (thrown) {
      client.destroy();
      this.unexpected(toError(thrown));
    }
  }
}
