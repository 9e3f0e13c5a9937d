import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync, type Stats } from 'node:fs';
import { connect, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { PIPE_SECRET_MS_MAX } from '../limits/prompt';
import type { SocketKind } from './SocketKind';
import { unshared } from './unshared';

/**
 * The file of a pipe has three random parts of this length: the pipe's name, the client's secret, and the
 * server's secret.
 */
const PART_BYTES = 16;
const FILE_BYTES = 3 * PART_BYTES;

interface Pipe {
  readonly path: string;
  readonly clientSecret: Buffer;
  readonly serverSecret: Buffer;
}

/**
 * The sockets of Windows. A named pipe is in no directory: every user can list it, and can take its name
 * after its process has died. So the file in the directory holds the pipe's name and two secrets. The client
 * sends the first secret. The server checks it, and answers with the second.
 */
export class NamedPipes implements SocketKind {
  /** @param prefix of the path of each pipe */
  constructor(private readonly prefix = String.raw`\\.\pipe\mokka-cluster-`) {}

  async listen(
    server: Server,
    directory: string,
    name: string,
    serve: (client: Socket) => void,
  ): Promise<void> {
    const content = randomBytes(FILE_BYTES);
    const { path, clientSecret, serverSecret } = this.pipeOf(content);
    server.on('connection', (client) => {
      expectSecret(client, clientSecret).then(
        () => {
          client.write(serverSecret);
          serve(client);
        },
        () => client.destroy(),
      );
    });
    await once(server.listen(unshared({ path })), 'listening');
    writeFileSync(join(directory, name), content, { flag: 'wx', mode: 0o600 });
  }

  async connect(directory: string, name: string): Promise<Socket> {
    const { path, clientSecret, serverSecret } = this.readPipe(directory, name);
    const socket = connect(path);
    try {
      socket.write(clientSecret);
      await expectSecret(socket, serverSecret);
      return socket;
    } catch (thrown) {
      socket.destroy();
      throw thrown;
    }
  }

  async probe(directory: string, name: string): Promise<void> {
    const socket = connect(this.readPipe(directory, name).path);
    await once(socket, 'connect');
    socket.destroy();
  }

  /**
   * Whether a file can be one that `listen` wrote. An empty one counts too, because a crash of the machine
   * may have left it so.
   */
  isSocket(stats: Stats): boolean {
    return stats.isFile() && (stats.size === FILE_BYTES || stats.size === 0);
  }

  private readPipe(directory: string, name: string): Pipe {
    const content = readFileSync(join(directory, name));
    if (content.length !== FILE_BYTES) throw systemError('ECONNREFUSED', `${name} names no pipe`);
    return this.pipeOf(content);
  }

  private pipeOf(content: Buffer): Pipe {
    return {
      path: this.prefix + content.toString('hex', 0, PART_BYTES),
      clientSecret: content.subarray(PART_BYTES, 2 * PART_BYTES),
      serverSecret: content.subarray(2 * PART_BYTES),
    };
  }
}

/**
 * Reads a secret from a connection, and leaves the bytes after it unread. Rejects unless it is the expected
 * one.
 */
function expectSecret(socket: Socket, expected: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    const finish = (error?: Error): void => {
      clearTimeout(timer);
      socket.off('readable', read).off('end', refuse).off('close', refuse);
      if (error === undefined) resolve();
      else reject(error);
    };
    const refuse = (): void =>
      finish(systemError('ECONNRESET', 'the other end of the pipe did not send its secret'));
    const read = (): void => {
      const sent: unknown = socket.read(expected.length);
      if (!Buffer.isBuffer(sent)) return;
      if (sent.length === expected.length && timingSafeEqual(sent, expected)) finish();
      else refuse();
    };
    const timer = setTimeout(
      () => finish(systemError('ETIMEDOUT', 'the pipe is silent')),
      PIPE_SECRET_MS_MAX,
    );
    socket.on('readable', read).on('end', refuse).on('close', refuse).on('error', finish);
  });
}

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
