import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/** The way from a proxy to a node. It notes the requests, and can lose the answer to a write. */
export class WatchedLink {
  /** The method and path of each request. */
  readonly requests: string[] = [];
  /** If set, it is called in place of passing on a 201. Then the connection is closed. */
  onStored: (() => Promise<void>) | null = null;
  private readonly sockets = new Set<Socket>();
  private readonly server = createServer({ noDelay: true }, (near) => this.carry(near));

  private constructor(private readonly nodePort: number) {}

  static async to(nodePort: number): Promise<WatchedLink> {
    const link = new WatchedLink(nodePort);
    await once(link.server.listen(0, '127.0.0.1'), 'listening');
    return link;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  /** Makes the port refuse connections, as that of a dead node does. Resolves when the proxy has closed its own. */
  async refuse(): Promise<void> {
    const closed = once(this.server.close(), 'close');
    for (const socket of this.sockets) socket.end();
    await closed;
  }

  stop(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private carry(near: Socket): void {
    const far = connect({ port: this.nodePort, host: '127.0.0.1', noDelay: true });
    this.sockets.add(near).add(far);
    near.on('error', () => far.destroy()).pipe(far);
    near.on('data', (chunk: Buffer) => this.requests.push(...(/^[A-Z]+ \/\S*/.exec(chunk.toString()) ?? [])));
    far.on('error', () => near.destroy()).on('end', () => near.end());
    far.on('data', (chunk: Buffer) => {
      if (this.onStored === null || !chunk.includes('HTTP/1.1 201')) near.write(chunk);
      else void this.onStored().then(() => near.destroy());
    });
  }
}
