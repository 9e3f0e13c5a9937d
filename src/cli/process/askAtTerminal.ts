import { createInterface } from 'node:readline';

/**
 * Shows a question on stderr, and resolves with the next line of stdin. That is empty after Ctrl-D, or when
 * `signal` is aborted.
 */
export async function askAtTerminal(question: string, signal: AbortSignal): Promise<string> {
  const { stdin, stderr } = process;
  stderr.write(question);
  // The terminal itself edits the line, and turns Ctrl-C into SIGINT.
  const lines = createInterface({ input: stdin, terminal: false, signal });
  const answer = await new Promise<string | null>((resolve) => {
    lines.once('line', resolve).once('close', () => resolve(null));
  });
  lines.close();
  if (answer === null) stderr.write('\n');
  return answer ?? '';
}
