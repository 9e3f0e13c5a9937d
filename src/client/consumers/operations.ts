/** An operator's changes of a consumer: docs/consumer-operations.md. A node carries each one out. */
import type {
  ChangeAction,
  ChangeRequests,
  ChangeResults,
  Retried,
  Skipped,
} from '../../shared/consumers/changes';
import { theConsumer } from '../../shared/consumers/consumerWords';
import type { LogEntry } from '../../shared/contract';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { flag, listOf, nullable, objectOf, whole, type Shape } from '../../shared/shapes';
import { contentOf } from '../answers/answers';
import { isEntry } from '../answers/answerShapes';
import { wholeNumber, wrongType } from '../arguments/checkArguments';
import type { Call } from '../arguments/checkOptions';
import { randomSession } from '../arguments/sessions';
import type { LogStart, RequestOptions } from '../contract';
import type { LogClient } from '../LogClient';
import { firstIndex } from '../reads/readers';
import { checkClient, checkName, startOf } from './settings';
import { postOf } from '../nodes/NodeRequests';

const RESULTS: { readonly [Action in ChangeAction]: Shape<ChangeResults[Action]> } = {
  retry: objectOf<Retried>({ failingKeys: whole, revived: whole, isRunning: flag }),
  skip: objectOf<Skipped>({
    skipped: listOf(whole),
    entry: nullable(isEntry),
    lost: nullable(objectOf({ from: whole, to: whole })),
  }),
  reset: objectOf({ from: whole }),
  remove: objectOf({ removed: flag }),
  pause: objectOf({ pausedAt: whole }),
  resume: objectOf({ wasPaused: flag }),
};

/** The options of {@link retryConsumer}. */
export interface RetryOptions extends RequestOptions {
  /** Runs only this dead event again. */
  readonly index?: number;
  /** Runs all dead events again. */
  readonly dead?: boolean | undefined;
}

/**
 * Ends the pauses of failing events, and those of `RetryLater`. With `index` or `dead`, it revives dead
 * events instead.
 *
 * @throws RequestError NOT_FOUND if the event of `index` is not dead; TRIMMED
 */
export async function retryConsumer(
  log: LogClient,
  name: string,
  options: RetryOptions = {},
): Promise<Retried> {
  const change = changesOf('retryConsumer', log, name, options);
  const { index, dead } = options;
  if (index === undefined) return change('retry', { dead: dead ?? undefined });
  if (dead === true) throw badArgument('retryConsumer takes index or dead, not both');
  return change('retry', { index: wholeNumber('the index for retryConsumer', index) });
}

/**
 * Drops a waiting or dead event. Returns that event; null if it is trimmed, or the token may not read it.
 *
 * @throws RequestError NOT_FOUND if the log is no such event; CHANGE_REFUSED if it waits behind a failing
 * one; TRIMMED
 */
export async function skipEvent(
  log: LogClient,
  name: string,
  index: number,
  options: RequestOptions = {},
): Promise<LogEntry | null> {
  const change = changesOf('skipEvent', log, name, options);
  return (await change('skip', { index: wholeNumber('the index for skipEvent', index) })).entry;
}

/**
 * Drops the events that are failing now, up to 10,000 of them, and returns their indexes.
 *
 * @param options `only` limits that to some indexes, such as those that a person has confirmed
 */
export async function skipFailingEvents(
  log: LogClient,
  name: string,
  options: RequestOptions & { readonly only?: readonly number[] } = {},
): Promise<number[]> {
  const change = changesOf('skipFailingEvents', log, name, options);
  return [...(await change('skip', { all: 'failing', only: onlyOf(options) })).skipped];
}

/**
 * Drops the dead events that are not revived, up to 10,000 of them, and returns their indexes.
 *
 * @param options as for {@link skipFailingEvents}
 */
export async function skipDeadEvents(
  log: LogClient,
  name: string,
  options: RequestOptions & { readonly only?: readonly number[] } = {},
): Promise<number[]> {
  const change = changesOf('skipDeadEvents', log, name, options);
  return [...(await change('skip', { all: 'dead', only: onlyOf(options) })).skipped];
}

/**
 * Accepts the loss of the events that a trim has removed, and keeps all other progress. Returns the range of
 * logs that may have had such events; null if no trim has passed the consumer.
 */
export async function skipTrimmedEvents(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<Skipped['lost']> {
  return (await changesOf('skipTrimmedEvents', log, name, options)('skip', { all: 'trimmed' })).lost;
}

/**
 * Begins a consumer anew, and returns its first index. All events from there on run, again if they were done.
 * Waiting and dead events before it are dropped.
 *
 * @throws RequestError TRIMMED or BAD_ARGUMENT if `from` is not within the log
 */
export async function resetConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions & { readonly from: LogStart },
): Promise<ChangeResults['reset']> {
  const change = changesOf('resetConsumer', log, name, options);
  const { deadline = log.calls.deadline, signal } = options;
  const from = await findStart(log, startOf(options.from), { deadline, ...(signal && { signal }) });
  return change('reset', { from, id: randomSession() });
}

/**
 * Deletes a consumer, and returns whether there was one. It works on full disks.
 *
 * @throws RequestError CHANGE_REFUSED while an instance runs
 */
export async function removeConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<boolean> {
  return (await changesOf('removeConsumer', log, name, options)('remove', {})).removed;
}

/** Lets no call start until {@link resumeConsumer}. Running calls finish. */
export async function pauseConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<ChangeResults['pause']> {
  return changesOf('pauseConsumer', log, name, options)('pause', {});
}

/** Ends a {@link pauseConsumer}. */
export async function resumeConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<ChangeResults['resume']> {
  return changesOf('resumeConsumer', log, name, options)('resume', {});
}

/** @internal The index of a reset's start. */
export async function findStart(log: LogClient, start: LogStart, request: RequestOptions): Promise<number> {
  const from = await firstIndex(log.calls, start, request);
  if (typeof start === 'number' && start > 1)
    log.calls.cluster.checkIndexes(await log.clusterIdentity(request));
  return from;
}

function onlyOf({ only }: { readonly only?: readonly number[] }): readonly number[] | undefined {
  if (only === undefined || (Array.isArray(only) && only.every(Number.isSafeInteger))) return only;
  throw wrongType('only must be a list of indexes', only);
}

/** Checks the arguments that all operations have, and returns the function that sends one. */
function changesOf(
  call: Call,
  log: LogClient,
  name: string,
  options: RequestOptions,
): <Action extends ChangeAction>(
  action: Action,
  fields: Omit<ChangeRequests[Action], 'name'>,
) => Promise<ChangeResults[Action]> {
  checkClient(`the first argument of ${call}`, log);
  checkName(name);
  log.calls.check(call, options);
  return async (action, fields) => {
    const request = postOf(`/v1/consumers/${action}`, { name, ...fields });
    try {
      return await log.calls.request(request, options, (answer) => contentOf(answer, RESULTS[action]));
    } catch (cause) {
      if (!(cause instanceof RequestError && cause.code === 'BAD_COMMAND' && !log.calls.gone.aborted))
        throw cause;
      const message = `${theConsumer({ name })} was not changed, because a node does not know ${request.path}: upgrade all nodes to release 0.9.0 or later first`;
      throw new RequestError('CHANGE_REFUSED', message, { cause });
    }
  };
}
