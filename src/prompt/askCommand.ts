import type Logger from 'bunyan';
import type { CommandContext } from './commands/Command';
import { localTarget } from './commands/CommandTarget';
import { PipePrompt } from './lines/PipePrompt';
import type { Prompt } from './lines/Prompt';
import { fitColumns, paint } from './render/render';
import type { TerminalOptions } from './terminal/openTerminal';

/** Opens the prompt for the user's commands: for people at a terminal, else for programs, with JSON lines. */
export async function askCommand(
  context: CommandContext,
  { logger, ...options }: Omit<TerminalOptions, 'historyFailed'> & { readonly logger: Logger },
): Promise<Prompt> {
  const { stdin, stdout } = process;
  if (!stdin.isTTY || !stdout.isTTY)
    return new PipePrompt(context, { input: stdin, output: stdout, unexpected: options.unexpected });
  // Imported on demand, so that a service without a terminal does not load these modules.
  const { watchCatchUp } = await import('./terminal/CatchUp');
  const { openTerminal } = await import('./terminal/openTerminal');
  const prompt = openTerminal(localTarget(context), {
    ...options,
    historyFailed: (message, err) => logger.warn({ event: 'history_failed', err }, message),
  });
  const endWatch = watchCatchUp(context.node, (line) =>
    prompt.showStatus((style) => paint(fitColumns(line, style.columns - 1), 'yellow', style)),
  );
  void prompt.ended.then(endWatch);
  return prompt;
}
