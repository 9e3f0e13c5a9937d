/** `mokka-cluster hold KEY -- COMMAND…`: runs a command under a lock. See docs/commands.md. */
import { hostname } from 'node:os';
import { HOLD_USAGE, holdWords, type HoldWords } from '../cli/hold/holdWords';
import { runUnderLock } from '../cli/hold/runUnderLock';
import { stopWithNpm } from '../cli/hold/stopWithNpm';
import { REMOTE_OPTIONS } from '../cli/remote/remoteCluster';
import { connectTo } from '../cli/remote/ShellRequests';
import { defineProgram, type Output, type Shell } from '../cli/shell/Program';
import { DEFAULT_CLUSTER_HELP, findCluster } from '../cli/transfer/findCluster';
import { withEnding } from '../cli/transfer/transferErrors';
import type { Lock, LogClient } from '../client';
import { toError } from '../shared/errors';
import { RequestError } from '../shared/requestErrors';
import { TRANSFER_FIRST_DEADLINE_MS } from '../limits/transfer';
import { HOLD_GRACE_MS, HOLD_TTL_MS_DEFAULT } from '../limits/hold';
import { CommandSession } from '../system/CommandSession';
import { mirrorInterrupt, statusOfSignal, STOP_SIGNALS } from '../system/signals';
import { durationText } from '../text/duration';
import { escapeControls } from '../text/escapeControls';

const USAGE = `${HOLD_USAGE}

Waits for the lock KEY, runs COMMAND, and releases the lock when COMMAND ends. The exit status is that of COMMAND.
COMMAND gets the index of the lock in MOKKA_LOCK_INDEX. Signals are passed on to it and its processes.
If the lock is lost, they are killed before the lock can expire, and hold fails with LOCK_LOST.
Processes that outlive COMMAND get ${durationText(HOLD_GRACE_MS)} to end, and are then stopped.
${DEFAULT_CLUSTER_HELP}`;

/** The exit statuses that a shell uses for a command that it cannot execute, or cannot find. */
const NOT_EXECUTABLE_STATUS = 126;
const NOT_FOUND_STATUS = 127;

export const program = defineProgram(USAGE, {
  options: {
    ttl: {
      type: 'string',
      value: 'TIME',
      help: `the lock expires this long after its last renewal: 1s to 5m (default: ${durationText(HOLD_TTL_MS_DEFAULT)})`,
    },
    wait: {
      type: 'string',
      value: 'TIME',
      help: 'fail with CONDITION_FAILED if the lock is not free by then; 0s tries once',
    },
    ...REMOTE_OPTIONS,
  },
  takesWords: true,
  run: async (values, words, shell, args) => {
    const given = holdWords(values, words, args);
    const client = connectTo(await findCluster(values, shell.env), { deadline: TRANSFER_FIRST_DEADLINE_MS });
    mirrorInterrupt();
    stopWithNpm(shell.env);
    try {
      const lock = await take(client, given, shell);
      if (typeof lock !== 'string') return await runWith(lock, given, shell);
      return {
        status: statusOfSignal(lock),
        warnings: [`${lock} has ended the wait; the command was not run`],
      };
    } finally {
      // Closing the client releases the lock, even if its put is still in flight.
      await client.close();
    }
  },
});

/**
 * Resolves with the lock, or with the name of the process signal, such as SIGINT, that has ended the wait.
 */
async function take(
  client: LogClient,
  { key, ttlMs, waitMs }: HoldWords,
  { progress }: Shell,
): Promise<Lock | NodeJS.Signals> {
  const stopping = new AbortController();
  const { signal } = stopping;
  const stop = (name: NodeJS.Signals): void => stopping.abort(name);
  for (const name of STOP_SIGNALS) process.on(name, stop);
  progress.show(escapeControls(`waiting for the lock ${JSON.stringify(key)}`));
  try {
    // This request reports a wrong address. `hold` would take that for an outage, and keep waiting.
    await client.since({ signal, deadline: Math.min(waitMs || Infinity, TRANSFER_FIRST_DEADLINE_MS) });
    return await client.kv().hold(key, `${hostname()} ${process.pid}`, { ttlMs, deadline: waitMs, signal });
  } catch (thrown) {
    if (signal.aborted) return signal.reason as NodeJS.Signals;
    throw withEnding(thrown, 'the command was not run');
  } finally {
    progress.clear();
    // Remove these listeners only after those for the command are added. Otherwise Node.js would lose a
    // signal that has just come.
    setImmediate(() => STOP_SIGNALS.forEach((name) => process.off(name, stop)));
  }
}

/** @throws RequestError LOCK_LOST */
async function runWith(lock: Lock, { file, args, ttlMs }: HoldWords, { env, err }: Shell): Promise<Output> {
  lock.signal.throwIfAborted();
  const start = (): CommandSession =>
    new CommandSession(file, args, { ...env, MOKKA_LOCK_INDEX: String(lock.index) });
  const warn = (line: string): void => err(escapeControls(`warning: ${line}`));
  try {
    const status = await runUnderLock(start, lock.signal, ttlMs, warn);
    if (status !== null) return { status };
  } catch (thrown) {
    return notStarted(file, toError(thrown));
  }
  throw new RequestError(
    'LOCK_LOST',
    `the command was stopped, because ${toError(lock.signal.reason).message}`,
  );
}

function notStarted(file: string, { code, message }: NodeJS.ErrnoException): Output {
  const [status, why] =
    code === 'ENOENT'
      ? [NOT_FOUND_STATUS, 'was not found: check its name and PATH; for a line of a shell, use sh -c']
      : [
          NOT_EXECUTABLE_STATUS,
          `cannot be started (${code ?? message}): check that it is an executable file`,
        ];
  return { status, warnings: [escapeControls(`the command ${JSON.stringify(file)} ${why}`)] };
}
