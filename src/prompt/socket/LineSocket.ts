import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { STOP_ANSWERS_MS_MAX } from '../../limits/process';
import { CommandLoad } from '../answers/CommandLoad';
import type { CommandContext } from '../commands/Command';
import { PipePrompt } from '../lines/PipePrompt';
import { PrivateSocket } from './PrivateSocket';
import { LINE_SOCKET_NAME } from './socketNames';

/** Programs connected to one node's socket at once. Further ones are refused. */
export const SOCKET_CLIENTS_MAX = 32;

/**
 * A program that sends nothing to the command socket for this time, ms, is disconnected: it occupies one of
 * the SOCKET_CLIENTS_MAX slots.
 */
export const SOCKET_IDLE_MS_MAX = 60_000;

/**
 * Accepts commands from programs of this machine, on a socket in the data directory. Each connection works
 * like a pipe at stdin: each line is answered with one line of JSON. `exit` ends the connection, not the
 * node.
 */
export class LineSocket {
  private readonly prompts = new Set<PipePrompt>();
  private readonly clients = new Set<Socket>();

  private constructor(
    private readonly socket: PrivateSocket,
    private readonly context: CommandContext,
    private readonly unexpected: (error: Error) => void,
  ) {}

  /**
   * Opens the socket. This process must have locked the directory.
   *
   * @throws StartError STORE_FAILED when the socket cannot be made.
   */
  static async open(
    directory: string,
    context: CommandContext,
    unexpected: (error: Error) => void,
  ): Promise<LineSocket> {
    const socket = new PrivateSocket(directory, LINE_SOCKET_NAME, SOCKET_CLIENTS_MAX);
    const lines = new LineSocket(socket, { load: new CommandLoad(), ...context }, unexpected);
    await socket.open((client) => void lines.serve(client));
    return lines;
  }

  /**
   * Takes no more lines. Resolves when all taken lines are answered, or after `deadline` ms. A second call
   * waits for the rest, and then closes all connections.
   */
  async stop(deadline = STOP_ANSWERS_MS_MAX): Promise<void> {
    const again = !this.socket.isOpen;
    this.socket.close();
    await Promise.all([...this.prompts].map((prompt) => prompt.stop(deadline)));
    if (again) for (const client of this.clients) client.destroy();
  }

  private async serve(socket: Socket): Promise<void> {
    // A separate stream, because a prompt that takes no more input destroys it, and the socket is still
    // needed for the answers.
    const input = new PassThrough();
    const { context, unexpected } = this;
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
