import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { StartError } from '../../shared/errors';
import { STOP_ANSWERS_MS_MAX } from '../../limits/process';
import { errorOf } from '../../system/systemErrors';
import { CommandLoad } from '../answers/CommandLoad';
import type { CommandContext } from '../commands/Command';
import { PipePrompt } from '../lines/PipePrompt';
import { listenPrivately, removeSocket } from './privateSocket';

/** Programs connected to one node's socket at once. Further ones are refused. */
export const SOCKET_CLIENTS_MAX = 32;

/**
 * A program that sends nothing to the command socket for this time, ms, is disconnected: it occupies one of
 * the SOCKET_CLIENTS_MAX slots.
 */
export const SOCKET_IDLE_MS_MAX = 60_000;

/** The socket's name in the node's data directory. */
export const SOCKET_NAME = 'commands.sock';

/**
 * Accepts commands from programs of this machine, on a socket in the data directory. Each connection works
 * like a pipe at stdin: each line is answered with one line of JSON. `exit` ends the connection, not the
 * node.
 */
export class CommandSocket {
  /**
   * The paths of this process's sockets. This process has locked their directories, so nobody else can have a
   * socket there.
   */
  private static readonly paths = new Set<string>();
  private readonly prompts = new Set<PipePrompt>();
  private readonly clients = new Set<Socket>();
  private listens = true;

  private constructor(
    private readonly server: Server,
    private readonly path: string,
    private readonly context: CommandContext,
    private readonly unexpected: (error: Error) => void,
  ) {
    // When an accept fails, as without free file descriptors, that client gets no answer. Without this
    // listener, the node would end.
    server.on('error', () => undefined);
  }

  /**
   * Opens the socket for its owner only. This process must have locked the directory. The socket of a dead
   * process is replaced.
   *
   * @throws StartError STORE_FAILED when the socket cannot be made.
   */
  static async open(
    directory: string,
    context: CommandContext,
    unexpected: (error: Error) => void,
  ): Promise<CommandSocket> {
    const path = join(directory, SOCKET_NAME);
    if (CommandSocket.paths.has(path))
      throw new StartError(
        'STORE_FAILED',
        `this process already listens on ${path}: close that socket first`,
      );
    // Half-open: a client may end its input and then read the answers.
    const server = createServer({ allowHalfOpen: true });
    server.maxConnections = SOCKET_CLIENTS_MAX;
    const socket = new CommandSocket(server, path, { load: new CommandLoad(), ...context }, unexpected);
    CommandSocket.paths.add(path);
    try {
      await listenPrivately(server, directory, SOCKET_NAME, (client) => void socket.serve(client));
    } catch (thrown) {
      CommandSocket.paths.delete(path);
      throw thrown;
    }
    return socket;
  }

  /**
   * Takes no more lines. Resolves when all taken lines are answered, or after `deadline` ms. A second call
   * waits for the rest, and then closes all connections.
   */
  async stop(deadline = STOP_ANSWERS_MS_MAX): Promise<void> {
    const again = !this.listens;
    if (this.listens) {
      this.listens = false;
      // If the socket's file cannot be removed, the next start replaces it.
      errorOf(() => removeSocket(this.path));
      CommandSocket.paths.delete(this.path);
      this.server.close();
    }
    await Promise.all([...this.prompts].map((prompt) => prompt.stop(deadline)));
    if (again) for (const client of this.clients) client.destroy();
  }

  private async serve(socket: Socket): Promise<void> {
    // This client was still in its handshake when `stop` was called.
    if (!this.listens) {
      socket.destroy();
      return;
    }
    // A separate stream, because a prompt that takes no more input destroys it, and the socket is still
    // needed for the answers.
    const input = new PassThrough();
    const { context, unexpected } = this;
    socket.on('error', () => undefined);
    this.clients.add(socket);
    socket.once('close', () => {
      this.clients.delete(socket);
      input.destroy();
    });
    socket.pipe(input);
    const prompt = new PipePrompt(context, { input, output: socket, unexpected });
    socket.setTimeout(SOCKET_IDLE_MS_MAX).on('timeout', () => {
      // A client that waits for a long trim is not idle.
      if (prompt.waitsForNode) socket.setTimeout(SOCKET_IDLE_MS_MAX);
      else socket.destroy();
    });
    this.prompts.add(prompt);
    await prompt.ended;
    this.prompts.delete(prompt);
    socket.end();
    // Discards the rest of the client's input.
    socket.resume();
  }
}
