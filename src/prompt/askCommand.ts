import { join } from 'node:path';
import type Logger from 'bunyan';
import type { CommandContext } from './commands/Command';
import { localTarget } from './commands/CommandTarget';
import { PipePrompt } from './lines/PipePrompt';
import type { Prompt } from './lines/Prompt';
import { fitColumns, paint, terminalWidth, wrap } from './render/render';
import type { Stderr } from '../system/Stderr';

/** Options of a prompt on this process's stdin and stdout. */
export interface PromptOptions {
  /** The node's data directory, which also has the history of a terminal's prompt. */
  readonly dataDirectory: string;
  readonly logger: Logger;
  readonly stderr: Stderr;
  /** Called for unexpected errors, which the user sees as INTERNAL. */
  readonly unexpected: (error: Error) => void;
}

/** Opens the prompt for the user's commands: for people at a terminal, else for programs, with JSON lines. */
export async function askCommand(
  context: CommandContext,
  { dataDirectory, logger, stderr, unexpected }: PromptOptions,
): Promise<Prompt> {
  const { stdin, stdout } = process;
  if (!stdin.isTTY || !stdout.isTTY)
    return new PipePrompt(context, { input: stdin, output: stdout, unexpected });
  // Imported on demand, so that a service without a terminal does not load these modules.
  const { watchCatchUp } = await import('./terminal/CatchUp');
  const { PromptHistory } = await import('./terminal/PromptHistory');
  const { TerminalPrompt } = await import('./terminal/TerminalPrompt');
  const history = new PromptHistory(join(dataDirectory, 'prompt_history'), (error) =>
    logger.warn(
      { event: 'history_failed', err: error },
      `the prompt cannot save its history: ${error.message}`,
    ),
  );
  const color = (process.env['NO_COLOR'] ?? '') === '' && stdout.hasColors();
  const prompt = new TerminalPrompt(localTarget(context), {
    input: stdin,
    output: stdout,
    history,
    color,
    unexpected,
  });
  if (stderr.stream.isTTY)
    stderr.writeAbove = (text) => prompt.writeAbove(stderr.stream, wrap(text, terminalWidth(stdout)));
  const endWatch = watchCatchUp(context.node, (line) =>
    prompt.showStatus((style) => paint(fitColumns(line, style.columns - 1), 'yellow', style)),
  );
  void prompt.ended.then(endWatch);
  return prompt;
}
