import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

/** PostgreSQL's message Sync, which follows a statement and commits it. */
const LOST_BYTES = 5;

/**
 * A proxy before PostgreSQL. The first connection that sends `text` freezes just before the end of that request. Neither
 * side learns of it, and the server does not see that connection close. Other connections work.
 */
export class FreezingProxy {
  hasFrozen = false;
  /** Lets the frozen connection go on. */
  thaw = (): void => undefined;
  private readonly server = createServer((near) => this.accept(near));
  private readonly sockets: Socket[] = [];

  constructor(
    private readonly databaseUrl: string,
    /** A test may set it later. With null, nothing freezes. */
    public text: string | null,
  ) {}

  /** Returns the database's URL through this proxy. */
  async listen(): Promise<string> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    const url = new URL(this.databaseUrl);
    url.port = String((this.server.address() as AddressInfo).port);
    return url.href;
  }

  close(): void {
    this.server.close();
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(near: Socket): void {
    const far = connect(Number(new URL(this.databaseUrl).port), '127.0.0.1');
    for (const socket of [near, far]) this.sockets.push(socket.setNoDelay(true).on('error', () => undefined));
    const end = (): void => void far.end();
    const pass = (chunk: Buffer): void => {
      const freezes = !this.hasFrozen && this.text !== null && chunk.includes(this.text);
      far.write(freezes ? chunk.subarray(0, -LOST_BYTES) : chunk);
      if (!freezes) return;
      this.hasFrozen = true;
      far.unpipe(near);
      near.off('data', pass).off('close', end).pause();
      this.thaw = () => {
        far.write(chunk.subarray(-LOST_BYTES));
        far.pipe(near).pipe(far);
      };
    };
    far.pipe(near).on('data', pass).on('close', end);
  }
}
