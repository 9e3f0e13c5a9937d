import { STOP_ANSWERS_MS_MAX } from '../../limits/process';
import type { TCPMokka } from '../../TCPMokka';
import type { CommandLoad } from '../answers/CommandLoad';
import { LineSocket } from './LineSocket';
import { RouteSocket } from './RouteSocket';

export interface CommandSocketOptions {
  /** The node's own directory, which its store has locked. The shell expects the sockets there. */
  readonly dataDirectory: string;
  /**
   * Called for unexpected errors, which are answered as INTERNAL. By default they are emitted as the node's
   * 'error'.
   */
  readonly unexpected?: (error: Error) => void;
  /** Limits shared with the process's other prompts, if there are any. */
  readonly load?: CommandLoad;
  /** @internal The token file that the node's HTTP server reads. */
  readonly tokensFile?: string | null;
}

/** The open sockets of a node: one for the shell, and one for lines. */
export interface CommandSocket {
  /**
   * Takes no more commands. Resolves when all taken ones are answered, or after `deadline` ms. A second call
   * waits for the rest, and then closes all connections.
   */
  stop(deadline?: number): Promise<void>;
}

/**
 * Answers `npx mokka-cluster` and lines of commands for a node in this process, until it is stopped.
 *
 * @throws StartError STORE_FAILED when a socket cannot be made.
 */
export async function openCommandSocket(
  mokka: TCPMokka,
  options: CommandSocketOptions,
): Promise<CommandSocket> {
  const {
    dataDirectory,
    unexpected = (error) => mokka.emit('error', error),
    load,
    tokensFile = null,
  } = options;
  const node = mokka.served;
  // The socket for lines is never open without the other. By that the shell recognises a node of 0.8.0.
  const routes = new RouteSocket(dataDirectory, node, tokensFile, unexpected);
  await routes.open();
  try {
    const lines = await LineSocket.open(dataDirectory, { node, ...(load && { load }) }, unexpected);
    return {
      stop: async (deadline = STOP_ANSWERS_MS_MAX) => {
        await Promise.all([lines.stop(deadline), routes.stop(deadline)]);
      },
    };
  } catch (thrown) {
    await routes.stop(0);
    throw thrown;
  }
}
