import { isUtf8 } from 'node:buffer';
import { RequestError } from '../../errors';
import { ownCommandLine } from '../../system/processes';

/**
 * Refuses arguments that are not UTF-8. Node.js replaces their bytes by U+FFFD. Only the process's own
 * command line shows whether the user gave that character. If the system does not show the command line, the
 * argument is accepted.
 */
export function requireUtf8(): void {
  if (!process.argv.some((word) => word.includes('\uFFFD'))) return;
  const given = ownCommandLine();
  if (given !== null && !isUtf8(given))
    throw new RequestError(
      'BAD_ARGUMENT',
      'an argument is not UTF-8: give text in UTF-8, binary data as hex or base64',
    );
}
