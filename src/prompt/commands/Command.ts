/** The contract of a command, which every prompt, pipe and socket runs. */
import type {
  ClusterNode,
  ConsumerApi,
  ErasureApi,
  LogPage,
  MemberStatus,
  NodeTransactions,
  PageOptions,
  PairReader,
  StoredPage,
} from '../../api';
import type { TextPieces } from '../answers/AnswerWriter';
import type { CommandLoad } from '../answers/CommandLoad';
import type { Style } from '../render/render';
import type { LogSource } from './logLists';

/** The result of `status`. */
export interface ClusterStatus {
  readonly members: readonly MemberStatus[];
  readonly level?: number;
  /** A sentence about the consumers that are in trouble; missing if none is. */
  readonly consumerProblem?: string;
}

export interface CommandNode extends ClusterNode {
  readonly pairs: PairReader;
  readonly transactions: Pick<NodeTransactions, 'transact' | 'check'>;
  readonly erasures: ErasureApi;
  /** Reads pages of logs. Only a node of this process has them in their stored form. */
  readonly storedLogs: { page(options: PageOptions): Promise<StoredPage | LogPage> };
  /** @internal Missing for a node over HTTP, whose `status` has the consumers. */
  readonly consumers?: Pick<ConsumerApi, 'recent'> | undefined;
}

export interface CommandContext {
  readonly node: CommandNode;
  /** All available commands. If left out, those of a node. */
  readonly commands?: readonly Command[];
  /** Limits shared by all prompts of a process. If left out, the prompt has its own. */
  readonly load?: CommandLoad;
  /**
   * For a node over HTTP: the logs of `list` and `tail`. If left out, they are read from the node one by one.
   */
  readonly logs?: LogSource;
  /**
   * For a node over HTTP: the result of `status` from one answer. If left out, it takes two calls of the
   * node.
   */
  readonly status?: () => Promise<ClusterStatus>;
}

/**
 * How a command waits for the other commands of its input. So commands may overlap, although the answers keep
 * the order of the lines.
 * - `write`: waits until all earlier writes have started, so that adds overlap.
 * - `read`: waits until all earlier writes are answered, so that it sees their logs. Later writes do not
 *   wait for it, since they cannot change a log that exists.
 * - `lookup`: as `read`, and later writes wait for its answer, since they could change what it reads.
 * - `inspect`: waits until all earlier answers are delivered, since it shows the current state. Nothing waits
 *   for it.
 * - `control` and `exit`: wait for all earlier commands, and all later ones wait for them.
 *
 * At a terminal, later writes also wait for `read` and `inspect`.
 */
export type Effect = 'write' | 'read' | 'lookup' | 'inspect' | 'control' | 'exit';

/** The options in a command's line. They only serve to explain a line that `parse` has refused. */
export interface LineOptions {
  /** The options without a value, as in `--yes`. */
  readonly flags?: readonly string[];
  /** The options with a value. */
  readonly valued?: readonly string[];
  /** Whether they must follow all other arguments. */
  readonly comeLast?: boolean;
  /** The number of arguments before a value, whose words are no options. */
  readonly wordsBeforeValue?: number;
  /** Advice for a user who has given another option. */
  readonly advice?: string;
}

/** A command of a prompt or socket. To add one, add it to COMMANDS in CommandTable. */
export interface Command<Arguments = unknown, Result = unknown> {
  /** The command's name: one word, or `kv` and a second word. */
  readonly name: string;
  readonly synonyms?: readonly string[];
  /** The name with the arguments, as help shows them. */
  readonly usage: string;
  readonly summary: string;
  /** Further details, in sentences. */
  readonly details?: string;
  readonly effect: Effect;
  readonly options?: LineOptions;
  /**
   * Parses the text after the name and one space.
   *
   * @throws RequestError BAD_ARGUMENT, with the expected arguments.
   */
  parse(text: string): Arguments;
  /**
   * The command that runs instead of this one, if these arguments give it another {@link Effect}; otherwise
   * null.
   */
  variantFor?(given: Arguments): Command | null;
  /** The keys of the pairs that the command puts or deletes. A terminal warns of consumers' records. */
  changedPairs?(given: Arguments): readonly string[];
  /** Runs the command. Resolves with the `result` of the JSON answer. */
  run(context: CommandContext, given: Arguments): Promise<Result>;
  /**
   * The result as JSON. Only for commands with many or large results, for which JSON.stringify would take too
   * long.
   */
  json?(result: Result): TextPieces;
  /** Formats the result for people. */
  render(result: Result, style: Style): string;
  /**
   * Lines about what the result may lack. At a shell they go to stderr, because programs read the rows on
   * stdout.
   */
  caveats?(result: Result): readonly string[];
  /** The exit status at a shell, if a result may have another than 0. */
  status?(result: Result): number;
  /** An additional notice for people, shown after the result. */
  note?(result: Result): string | null;
  /**
   * A notice that the line was probably meant otherwise. If the command succeeds, a terminal shows it, and
   * the JSON answer has it as `warning`.
   *
   * @param text what {@link parse} has read
   */
  warning?(given: Arguments, text: string): string | null;
  /**
   * For a command that a terminal continues by showing new logs: the index of the first one, and their key.
   */
  follow?(result: Result): { readonly from: number; readonly key: string | undefined };
}

export interface ParsedCommand {
  readonly command: Command;
  readonly given: unknown;
}

/**
 * A command that needs no node, such as `help`. A prompt runs it itself, and never sends it to another
 * process.
 */
export interface PromptCommand<Arguments = unknown, Result = unknown> extends Command<Arguments, Result> {
  readonly runsInPrompt: true;
  run(context: Pick<CommandContext, 'commands'>, given: Arguments): Promise<Result>;
}

export function isPromptCommand(command: Command): command is PromptCommand {
  return 'runsInPrompt' in command;
}
