import { wait } from '../../client/waits';
import { recordWarning } from '../../prompt/commands/recordWarning';
import type { ParsedCommand } from '../../prompt/commands/Command';
import { badArgument } from '../../shared/requestErrors';
import type { Shell } from './Program';

/** A shell changes a consumer's record this many ms after its warning. That is the time to read it. */
const RECORD_WARNING_MS = 8000;

/**
 * Warns before a command changes a consumer's record, and leaves time for Ctrl-C. A question would stop the
 * scripts that run at a terminal.
 *
 * @throws RequestError BAD_ARGUMENT if it is interrupted
 */
export async function warnOfRecordChange(
  { command, given }: ParsedCommand,
  { ask, err, signal }: Shell & { readonly signal: AbortSignal },
): Promise<void> {
  const warning = recordWarning(command, given);
  if (warning === null || ask === undefined) return;
  err(
    `${warning}\nThe command runs in ${RECORD_WARNING_MS / 1000} s, or at once with --json. Press Ctrl-C to cancel it.`,
  );
  await wait(RECORD_WARNING_MS, signal);
  if (signal.aborted) throw badArgument('the command was interrupted; nothing was changed');
}
