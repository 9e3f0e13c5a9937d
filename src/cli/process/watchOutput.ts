import { FileError } from '../../shared/errors';

/**
 * Ends the process when its output cannot be written. If the reader is gone, as with `| head`, it ends
 * silently. Otherwise it ends with FILE_FAILED, so that a full disk is not taken for success. This is for
 * programs that print a result and end, not for nodes.
 */
export function watchOutput({ stdout, stderr } = process): void {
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
