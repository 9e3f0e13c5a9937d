import type { ReplicatedMokka } from '../../mokka/ReplicatedMokka';
import { backupCommands } from '../commands/backupCommands';
import { memberCommands } from '../commands/memberCommands';
import { CommandSocket } from './CommandSocket';
import { httpAddressCommand } from './httpAddressCommand';
import { keyPageCommand } from './keyPageCommand';
import type { CommandLoad } from '../answers/CommandLoad';
import { COMMANDS } from '../commands/CommandTable';

export interface CommandSocketOptions {
  /**
   * The node's own directory, which its store has locked. `npm run cli` and `npm run backup` expect the
   * socket there.
   */
  readonly dataDirectory: string;
  /**
   * Called for unexpected errors, which are answered as INTERNAL. By default they are emitted as the node's
   * 'error'.
   */
  readonly unexpected?: (error: Error) => void;
  /** Limits shared with the process's other prompts, if there are any. */
  readonly load?: CommandLoad;
  /** @internal Where programs of this machine reach the node's HTTP; null while it serves none. */
  readonly httpAddress?: () => string | null;
  /** @internal The token file that the node's HTTP server reads. */
  readonly tokensFile?: string | null;
}

/**
 * Answers `npm run cli` and `npm run backup` for a node in this process, until the socket is closed.
 *
 * @throws StartError STORE_FAILED when the socket cannot be made.
 */
export function openCommandSocket(
  mokka: ReplicatedMokka,
  {
    dataDirectory,
    unexpected = (error) => mokka.emit('error', error),
    load,
    ...internal
  }: CommandSocketOptions,
): Promise<CommandSocket> {
  const node = mokka.served;
  const commands = [
    ...COMMANDS,
    ...backupCommands(mokka.getCommittedLog(), mokka.clusterName.fingerprint),
    keyPageCommand(mokka),
    httpAddressCommand(internal.httpAddress ?? (() => null), internal.tokensFile ?? null),
    ...memberCommands(node.memberApi),
  ];
  return CommandSocket.open(
    dataDirectory,
    { node, commands, ...(load === undefined ? {} : { load }) },
    unexpected,
  );
}
