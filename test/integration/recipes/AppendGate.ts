import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

/** Proxies before a node, one for each writer. They hold back every POST until each writer has sent one. */
export class AppendGate {
  private readonly servers: Server[] = [];
  private readonly arrived = new Set<Server>();
  private readonly held: Socket[] = [];

  private constructor(private readonly nodePort: number) {}

  static async before(nodePort: number, writers: number): Promise<AppendGate> {
    const gate = new AppendGate(nodePort);
    for (let count = 0; count < writers; count++) {
      const server: Server = createServer((near) => gate.accept(server, near));
      gate.servers.push(server);
      await once(server.listen(0, '127.0.0.1'), 'listening');
    }
    return gate;
  }

  get addresses(): string[] {
    return this.servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }

  close(): void {
    for (const server of this.servers) server.close();
  }

  private accept(server: Server, near: Socket): void {
    const far = connect(this.nodePort, '127.0.0.1');
    for (const socket of [near, far])
      socket
        .setNoDelay(true)
        .on('error', () => undefined)
        .on('close', () => [near, far].forEach((each) => each.destroy()));
    far.pipe(near);
    near.on('data', (chunk: Buffer) => {
      if (chunk.includes('POST /')) {
        far.cork();
        this.held.push(far);
        this.arrived.add(server);
      }
      far.write(chunk);
      if (this.arrived.size === this.servers.length)
        for (const socket of this.held.splice(0)) socket.uncork();
    });
  }
}
