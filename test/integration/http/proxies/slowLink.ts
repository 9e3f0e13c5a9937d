import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

const STEP_MS = 25;

/** A link to a port. It loses nothing, and each connection carries this many kbit/s towards that port. */
export async function slowLink(to: number, kbitPerSecond: number): Promise<{ port: number; stop(): void }> {
  const stepBytes = (kbitPerSecond / 8) * STEP_MS;
  const sockets = new Set<Socket>();

  async function carry(near: Socket, far: Socket): Promise<void> {
    for await (const chunk of near as AsyncIterable<Buffer>) {
      // By the clock, so that late timers on a busy machine do not lower the rate.
      let dueAt = performance.now();
      for (let at = 0; at < chunk.length && !far.destroyed; at += stepBytes) {
        const piece = chunk.subarray(at, at + stepBytes);
        far.write(piece);
        dueAt += (STEP_MS * piece.length) / stepBytes;
        await pause(Math.max(0, dueAt - performance.now()));
      }
    }
  }

  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: to, host: '127.0.0.1', noDelay: true });
    sockets.add(near).add(far);
    far.on('error', () => near.destroy()).pipe(near);
    carry(near, far).then(
      () => far.end(),
      () => far.destroy(),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    stop: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
