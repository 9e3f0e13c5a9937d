import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { endsOf } from '../system/endsOf';

/** The connections in their TLS handshake, up to a maximum. One more closes the oldest. */
export class TlsHandshakes {
  /** The sockets by the ends of their connections. */
  private readonly open = new Map<string, Socket>();

  constructor(private readonly max: number) {}

  /** Starts counting the server's connections. */
  watch(server: Server): void {
    server.on('connection', (socket) => this.begin(socket));
    server.on('secureConnection', (socket: Socket) => this.open.delete(endsOf(socket)));
  }

  private begin(socket: Socket): void {
    const ends = endsOf(socket);
    this.open.set(ends, socket);
    socket.once('close', () => {
      if (this.open.get(ends) === socket) this.open.delete(ends);
    });
    const [oldest] = this.open;
    if (this.open.size <= this.max || oldest === undefined) return;
    this.open.delete(oldest[0]);
    oldest[1].destroy();
  }
}
