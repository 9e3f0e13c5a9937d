import { escapeControlsInJson } from '../../text/escapeControls';
import { FileError } from '../../shared/errors';

/**
 * A value as JSON for stdout. JSON allows some control characters that a terminal would act on. They are
 * escaped if stdout is a terminal.
 */
export function stdoutJson(value: object): string {
  const json = JSON.stringify(value);
  return process.stdout.isTTY ? escapeControlsInJson(json) : json;
}

/**
 * Ends the process when its output cannot be written. If the reader is gone, as with `| head`, it ends
 * silently. Otherwise it ends with FILE_FAILED, so that a full disk is not taken for success. This is for
 * programs that print a result and end, not for nodes.
 */
export function watchOutput(): void {
  const { stdout, stderr } = process;
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit();
    const { code, message, exitStatus } = new FileError(
      'FILE_FAILED',
      `stdout cannot be written to (${error.message}); the command may still have taken effect`,
    );
    stderr.write(`${code}: ${message}\n`);
    process.exit(exitStatus);
  });
  // Messages that nobody can read do not change the outcome.
  stderr.on('error', () => undefined);
}
