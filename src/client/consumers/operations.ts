/**
 * An operator's changes of a consumer: docs/consumer-operations.md. Each change writes the control pair,
 * which is a condition of every write of an instance. The deadline of a call counts for each of its requests.
 */
import { wholeNumber, wrongType } from '../arguments/checkArguments';
import type { checkOptions } from '../arguments/checkOptions';
import { randomSession } from '../arguments/sessions';
import {
  badArgument,
  ConditionFailedError,
  ForbiddenKeyError,
  RequestError,
  TrimmedError,
} from '../../shared/requestErrors';
import type { LogStart, RequestOptions } from '../contract';
import type { LogEntry } from '../../shared/contract';
import type { LogClient } from '../LogClient';
import type { Pair } from '../pairContract';
import { firstIndex } from '../reads/readers';
import { commandFor, faultAdvice, noSuchConsumer, theConsumer } from '../../shared/consumers/consumerWords';
import { RECORD_NUMBER_MAX, SKIPPED_MAX } from '../../shared/consumers/recordLimits';
import {
  formatRecord,
  isEvent,
  isLeadersLock,
  MISSING_PROGRESS,
  parseRecordKey,
  recordKeysOf,
  recordPrefixOf,
  type Control,
  type Progress,
} from '../../shared/consumers/records';
import { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { checkClient, checkName, startOf } from './settings';

/** Ends the pauses of failing events, and those of `RetryLater`. An instance that starts does so anyway. */
export async function retryConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<{ readonly failingKeys: number; readonly isRunning: boolean }> {
  return change(log, name, requestOf('retryConsumer', log, name, options), (consumer, put) => {
    const { control } = usable(consumer);
    put({ ...control, retries: ((control.retries ?? 0) % RECORD_NUMBER_MAX) + 1 });
    return { failingKeys: consumer.failures.size, isRunning: consumer.instance !== null };
  });
}

/**
 * Gives up a waiting event, so that its key goes on. Returns that event; null if the token may not read it.
 *
 * @throws RequestError NOT_FOUND if the log is no waiting event; CHANGE_REFUSED if it waits behind a failing
 * one; TRIMMED
 */
export async function skipEvent(
  log: LogClient,
  name: string,
  index: number,
  options: RequestOptions = {},
): Promise<LogEntry | null> {
  const request = requestOf('skipEvent', log, name, options);
  const at = wholeNumber('the index for skipEvent', index);
  return change(log, name, request, async (consumer, put) => {
    const event = await waitingEvent(log, consumer, at, request);
    put(withSkipped(consumer, [at]));
    return event;
  });
}

/**
 * Gives up each event that is failing now, and returns their indexes.
 *
 * @param options `only` limits that to some indexes, such as those that a person has confirmed
 */
export async function skipFailingEvents(
  log: LogClient,
  name: string,
  options: RequestOptions & { readonly only?: readonly number[] } = {},
): Promise<number[]> {
  const request = requestOf('skipFailingEvents', log, name, options);
  const { only } = options;
  if (only !== undefined && !(Array.isArray(only) && only.every(Number.isSafeInteger)))
    throw wrongType('only must be a list of indexes', only);
  return change(log, name, request, (consumer, put) => {
    const indexes = [...consumer.failures.keys()].filter((index) => only?.includes(index) ?? true);
    const control = withSkipped(consumer, indexes);
    if (indexes.length > 0) put(control);
    return indexes;
  });
}

/**
 * Accepts the loss of the events that a trim has removed, and keeps all other progress. Returns the range of
 * logs that may have had such events; null if no trim has passed the consumer.
 */
export async function skipTrimmedEvents(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<{ readonly from: number; readonly to: number } | null> {
  const request = requestOf('skipTrimmedEvents', log, name, options);
  return change(log, name, request, async (consumer, put) => {
    const { control, progress } = usable(consumer);
    const { floor } = await log.info(request);
    if (floor < progress.needed) return null;
    put({ ...control, skippedTo: floor });
    return { from: progress.needed, to: floor };
  });
}

/**
 * Begins a consumer anew, and returns its first index. All events from there on run, again if they were done.
 * Waiting events before it are dropped.
 *
 * @throws RequestError TRIMMED or BAD_ARGUMENT if `from` is not within the log
 */
export async function resetConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions & { readonly from: LogStart },
): Promise<{ readonly from: number }> {
  const request = requestOf('resetConsumer', log, name, options);
  const start = startOf(options.from);
  return change(log, name, request, async (consumer, put) => {
    if (consumer.control === null) throw unusable(consumer);
    const { keyPrefix, order } = consumer.control;
    const { from, end } = await findStart(log, name, start, request);
    const generation = randomSession();
    const minAgeMs = consumer.progress?.minAgeMs;
    put(
      { generation, keyPrefix, order },
      { generation, next: from, behind: {}, marksFrom: end, needed: from, minAgeMs },
    );
    return { from };
  });
}

/**
 * Deletes a consumer's pairs, and returns whether it had any. It works on full disks, and can be repeated.
 *
 * @throws RequestError CHANGE_REFUSED while an instance runs
 */
export async function removeConsumer(
  log: LogClient,
  name: string,
  options: RequestOptions = {},
): Promise<boolean> {
  const request = requestOf('removeConsumer', log, name, options);
  const keys = recordKeysOf(name);
  const identity = await log.clusterIdentity(request);
  const refusal = new RequestError(
    'CHANGE_REFUSED',
    `${theConsumer({ name })} is in use, and was not removed: stop its instances, and try again; after a crash, its lock lasts for ttlMs`,
  );
  const remove = ({ key, index: ifIndex }: Pair): Promise<unknown> =>
    log
      .kv()
      .delete(key, { ...request, ifIndex, identity })
      .catch((thrown: unknown) => {
        if (!(thrown instanceof ConditionFailedError)) throw thrown;
        if ((key === keys.control || key === keys.lock) && thrown.lastIndex > 0) throw refusal;
      });
  const readPairs = async (): Promise<Pair[]> => {
    const pairs = (await Array.fromAsync(pairsOf(log, name, request))).filter(
      ({ key }) => parseRecordKey(key) !== null,
    );
    const isInUse = ({ key, value }: Pair): boolean =>
      key === keys.lock ? !isLeadersLock(value) : key.startsWith(keys.worker);
    if (pairs.some(isInUse)) throw refusal;
    return pairs;
  };
  const pairs = await readPairs();
  const lock = pairs.find(({ key }) => key === keys.lock);
  // A leader may still be about to save, after the last worker. Without its lock it cannot.
  if (lock !== undefined) await remove(lock);
  // The control pair comes first. The conditions keep the pairs of an instance that begins anew meanwhile.
  for (const pair of lock === undefined ? pairs : await readPairs()) await remove(pair);
  return pairs.length > 0;
}

/** @internal The index of a reset's start, and the index after the log's end. */
export async function findStart(
  log: LogClient,
  name: string,
  start: LogStart,
  request: RequestOptions,
): Promise<{ readonly from: number; readonly end: number }> {
  const from = await firstIndex(log.calls, start, request);
  if (typeof start === 'number' && start > 1)
    log.calls.cluster.checkIndexes(await log.clusterIdentity(request));
  const end = await firstIndex(log.calls, 'end', request);
  const { floor } = await log.info(request);
  const refusal = `${theConsumer({ name })} cannot begin at log ${from}, and was not changed: give an index from ${floor + 1} to ${end}, or end`;
  if (from <= floor) throw new TrimmedError(floor, refusal);
  if (from > end) throw badArgument(refusal);
  return { from, end };
}

/** @internal @throws RequestError NOT_FOUND */
export async function readConsumer(
  log: LogClient,
  name: string,
  request: RequestOptions,
): Promise<SavedConsumer> {
  for await (const consumer of SavedConsumer.allOf(pairsOf(log, name, request))) return consumer;
  throw noSuchConsumer(name);
}

async function* pairsOf(log: LogClient, name: string, request: RequestOptions): AsyncGenerator<Pair> {
  const prefix = recordPrefixOf(name);
  for await (const pair of log.kv(prefix).list(request)) yield { ...pair, key: prefix + pair.key };
}

/** Checks the arguments that all operations have, and returns the options for their requests. */
function requestOf(
  call: Parameters<typeof checkOptions>[0],
  log: LogClient,
  name: string,
  options: RequestOptions,
): RequestOptions {
  checkClient(`the first argument of ${call}`, log);
  checkName(name);
  log.calls.check(call, options);
  const { deadline = log.calls.deadline, signal } = options;
  return { deadline, ...(signal && { signal }) };
}

/** Runs `decide` in a transaction. Its only condition is the control pair, so saves cause no conflicts. */
async function change<Result>(
  log: LogClient,
  name: string,
  request: RequestOptions,
  decide: (
    consumer: SavedConsumer,
    put: (control: Control, progress?: Progress) => void,
  ) => Result | Promise<Result>,
): Promise<Result> {
  const keys = recordKeysOf(name);
  const { result } = await log.transaction(async (tx) => {
    await tx.kv().get(keys.control);
    return decide(await readConsumer(log, name, request), (control, progress) => {
      tx.kv().put(keys.control, formatRecord(control));
      if (progress !== undefined) tx.kv().put(keys.progress, formatRecord(progress));
    });
  }, request);
  return result;
}

function usable(consumer: SavedConsumer): { control: Control; progress: Progress } {
  const { control, progress } = consumer;
  if (control === null || progress === null) throw unusable(consumer);
  return { control, progress };
}

/** @internal The refusal of a change, for a consumer that has a fault. */
export function unusable({ name, fault }: SavedConsumer): RequestError {
  const message = `${theConsumer({ name })} was not changed, because ${faultAdvice(name, fault ?? MISSING_PROGRESS)}`;
  return new RequestError('CHANGE_REFUSED', message);
}

/** Adds indexes to those of the control record, and drops those that the progress has passed. */
function withSkipped(consumer: SavedConsumer, indexes: readonly number[]): Control {
  const { control, progress } = usable(consumer);
  const skipped = [...new Set([...consumer.skipped, ...indexes])].filter((index) => index >= progress.needed);
  if (skipped.length <= SKIPPED_MAX) return { ...control, skipped };
  throw new RequestError(
    'TOO_LARGE',
    `${theConsumer(consumer)} would have over ${SKIPPED_MAX} skipped events after log ${progress.needed}: let an instance finish that log first, or reset the consumer`,
  );
}

/**
 * Reads the event to skip. Earlier events of its key may look unfinished: an event that crashes the process
 * keeps them from being saved. So only a failing one is a reason to refuse.
 */
async function waitingEvent(
  log: LogClient,
  consumer: SavedConsumer,
  index: number,
  request: RequestOptions,
): Promise<LogEntry | null> {
  const { control, progress } = usable(consumer);
  const notWaiting = (why: string): RequestError =>
    new RequestError(
      'NOT_FOUND',
      `log ${index} is no waiting event of ${theConsumer(consumer)}, because ${why}: consumers NAME shows its oldest and its failing events`,
    );
  if (index < progress.needed) throw notWaiting(`it needs no log before ${progress.needed}`);
  let entry: LogEntry | null;
  try {
    entry = await log.get(index, request);
  } catch (thrown) {
    if (thrown instanceof ForbiddenKeyError && Object.values(progress.behind).includes(index)) return null;
    if (!(thrown instanceof TrimmedError)) throw thrown;
    const command = commandFor('skip', consumer.name, '--trimmed');
    throw new TrimmedError(thrown.floor, `log ${index} is trimmed: to accept the loss, run ${command}`);
  }
  if (entry === null) throw notWaiting('there is no such log yet');
  const { key } = entry.log;
  if (!isEvent(entry) || !key.startsWith(control.keyPrefix)) throw notWaiting('it does not handle that log');
  if (consumer.isSkipped(index)) return entry;
  if (!consumer.isWaiting(key, index)) throw notWaiting('it is done');
  const first = consumer.firstOf(key);
  if (first === index || !consumer.failures.has(first)) return entry;
  throw new RequestError(
    'CHANGE_REFUSED',
    `event ${index} was not skipped, because it only waits for the failing event ${first}: mend or skip that one`,
  );
}
