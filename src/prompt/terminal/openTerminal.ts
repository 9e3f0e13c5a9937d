import { join } from 'node:path';
import type { Stderr } from '../../system/Stderr';
import type { CommandTarget } from '../commands/CommandTarget';
import { terminalWidth, wrap } from '../render/render';
import { PromptHistory } from './PromptHistory';
import { TerminalPrompt, type TerminalEnvironment } from './TerminalPrompt';

export interface TerminalOptions extends Pick<TerminalEnvironment, 'unexpected' | 'currentInfo'> {
  /** A node's data directory, which keeps the prompt's history. */
  readonly dataDirectory: string;
  /** If it is the terminal too, its lines appear above the line being typed. */
  readonly stderr: Stderr;
  readonly historyFailed: (message: string, error: Error) => void;
}

/** Opens a prompt on the terminal of this process. */
export function openTerminal(target: CommandTarget, options: TerminalOptions): TerminalPrompt {
  const { dataDirectory, stderr, historyFailed } = options;
  const { stdin: input, stdout: output, env } = process;
  const history = new PromptHistory(join(dataDirectory, 'prompt_history'), (error) =>
    historyFailed(`the prompt cannot save its history: ${error.message}`, error),
  );
  const color = (env['NO_COLOR'] ?? '') === '' && output.hasColors();
  const prompt = new TerminalPrompt(target, { ...options, input, output, history, color });
  if (stderr.stream.isTTY)
    stderr.writeAbove = (text) => prompt.writeAbove(stderr.stream, wrap(text, terminalWidth(output)));
  return prompt;
}
