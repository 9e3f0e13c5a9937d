import { once } from 'node:events';
import { wait } from '../../client/waits';
import { RecordFilter, withoutRecords } from '../../prompt/commands/hiddenRecords';
import { recordWarning } from '../../prompt/commands/recordWarning';
import type { LogList } from '../../prompt/render/renderTables';
import type { CommandRunner, ParsedCommand } from './CommandRunner';
import { badArgument } from '../../shared/requestErrors';
import type { Shell } from './Program';

/** A shell changes a consumer's record this many ms after its warning. That is the time to read it. */
const RECORD_WARNING_MS = 8000;

/** A runner for a person: its lists hide the records of consumers. */
export function terminalRunner(runner: CommandRunner): CommandRunner {
  const shown = (parsed: ParsedCommand, result: unknown, signal: AbortSignal): Promise<unknown> =>
    withoutRecords(parsed.command, parsed.given, result, (command, given, text) =>
      runner.run({ command, given, line: `${command.name} ${text}` }, signal),
    );
  return {
    run: async (parsed, signal) => shown(parsed, await runner.run(parsed, signal), signal),
    info: (signal) => runner.info(signal),
    follow: (tail, following, signal) => {
      const filter = new RecordFilter(following.key ?? following.prefix, following.notify);
      const show: typeof following.show = (logs) => following.show(filter.others(logs));
      const showFirst = async (first: LogList): Promise<void> => {
        const done = new AbortController();
        const filled = shown(tail, first, done.signal) as Promise<LogList>;
        const interrupted = once(signal, 'abort', { signal: done.signal }).then(() => first);
        // Following outlasts a lost node, so it does without the earlier logs then.
        const { logs, hidden } = await Promise.race([filled, interrupted])
          .catch(() => first)
          .finally(() => done.abort());
        if (hidden !== undefined) filter.notifyOnce(hidden);
        await show(logs);
      };
      return runner.follow(tail, { ...following, show, showFirst }, signal);
    },
  };
}

/**
 * Warns before a command changes a consumer's record, and leaves time for Ctrl-C. A question would stop the
 * scripts that run at a terminal.
 *
 * @throws RequestError BAD_ARGUMENT if it is interrupted
 */
export async function warnOfRecordChange(
  { command, given }: ParsedCommand,
  { ask, err }: Pick<Shell, 'ask' | 'err'>,
  signal: AbortSignal,
): Promise<void> {
  const warning = recordWarning(command, given);
  if (warning === null || ask === undefined) return;
  err(
    `${warning}\nThe command runs in ${RECORD_WARNING_MS / 1000} s, or at once with --json. Press Ctrl-C to cancel it.`,
  );
  await wait(RECORD_WARNING_MS, signal);
  if (signal.aborted) throw badArgument('the command was interrupted; nothing was changed');
}
