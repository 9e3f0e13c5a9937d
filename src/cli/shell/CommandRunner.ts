import type { NodeInfo } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import type { Command } from '../../prompt/commands/Command';

/** A command, with its line for a node's socket, and its parsed arguments. */
export interface ParsedCommand {
  readonly command: Command;
  readonly line: string;
  readonly given: unknown;
}

/** The options and callbacks of `tail --follow`. */
export interface Following {
  /** Index or time of the first log; null: begin with the result of the `tail`. */
  readonly from: number | Date | null;
  /** The identity of the cluster that the logs before `from` were read from; null: not given. */
  readonly identity: string | null;
  /** Only the logs of this key are shown. */
  readonly key: string | undefined;
  /** Only the logs with this prefix are shown. Without `from`, they begin at the end of the log. */
  readonly prefix?: string | undefined;
  /** Prints logs. Resolves when the output can take more. */
  readonly show: (logs: readonly LogEntry[]) => Promise<void>;
  /** Gets the reason when no node answers, and the note that logs of the key may be trimmed. */
  readonly notify: (text: string) => void;
}

/** How the shell reaches a node: its socket, or HTTP. */
export interface CommandRunner {
  /**
   * Resolves with a command's result. It need not settle after `signal` is aborted, but keeps no connection.
   * Calls may overlap.
   */
  run(parsed: ParsedCommand, signal: AbortSignal): Promise<unknown>;
  /** The node's `info`, while a command waits. */
  info(signal: AbortSignal): Promise<NodeInfo>;
  /** Shows logs until `signal` is aborted, and may reject then. Waits while no node answers. */
  follow(tail: ParsedCommand, following: Following, signal: AbortSignal): Promise<void>;
}
