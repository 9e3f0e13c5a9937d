/** Checks the arguments of `consume` and `consumeBatches`, and fills in the defaults. */
import { checkKey, isDate, wholeNumberIn, wrongType, between } from '../arguments/checkArguments';
import { checkOptions, type Call } from '../arguments/checkOptions';
import { callerContext, type InContext } from '../calls/callerContext';
import { badArgument } from '../../shared/requestErrors';
import { TIMER_MS_MAX } from '../clientLimits';
import type { BatchHandler, EventHandler, HandlingOptions } from '../consumerContract';
import type { LogStart } from '../contract';
import { LogClient } from '../LogClient';
import { RENEWABLE_MS_MAX, TTL_MS_MIN } from '../../shared/limits';
import { BATCH_EVENTS, CONCURRENCY, TIMEOUT_MS } from './consumerLimits';
import { BEHIND_KEYS_MAX, NAME_LENGTH_MAX, RECORD_NUMBER_MAX } from '../../shared/consumers/recordLimits';
import {
  isName,
  NAME_END,
  recordKeysOf,
  RESERVED_PREFIX,
  type RecordKeys,
  isReserved,
} from '../../shared/consumers/records';
import { batchesWithCodec, withCodec, type HandleBatch, type HandleEvent } from './withCodec';
import { BATCH_EVENTS_MAX, RETRY_MS, WORKER_TTL_MS } from '../../shared/consumers/work';

/** The checked arguments of a consumer. */
export interface Settings {
  readonly log: LogClient;
  readonly source: LogClient;
  readonly name: string;
  readonly keys: RecordKeys;
  readonly keyPrefix: string;
  readonly order: 'key' | 'log';
  readonly from: LogStart | null;
  readonly concurrency: number;
  readonly shared: boolean;
  readonly timeoutMs: number;
  readonly retryMs: readonly [first: number, longest: number];
  readonly maxAttempts: number | undefined;
  readonly ttlMs: number;
  /** 0 if each event is due at once. */
  readonly minAgeMs: number;
  /** The most events of one call. */
  readonly maxEvents: number;
  readonly handler: { readonly handle: HandleEvent } | { readonly handleBatch: HandleBatch };
  readonly onError: HandlingOptions['onError'];
  readonly onTrouble: HandlingOptions['onTrouble'];
  /** The context in which `consume` was called. Each callback begins in it. */
  readonly inContext: InContext;
}

type Options<Value> = HandlingOptions<Value> & { readonly source?: LogClient | undefined };

/** The settings of `consume`. @throws RequestError BAD_ARGUMENT; BAD_COMMAND if a client is closed */
export function settingsOf<Value>(
  log: LogClient,
  name: string,
  options: Options<Value>,
  handler: EventHandler<Value>,
): Settings {
  checkCall('consume', log, name, options, handler);
  return {
    ...sharedSettingsOf(log, name, options),
    maxEvents: 1,
    handler: { handle: withCodec(handler, options) },
  };
}

/** The settings of `consumeBatches`. @throws as {@link settingsOf} does */
export function batchSettingsOf<Value>(
  log: LogClient,
  name: string,
  options: Options<Value> & { readonly maxEvents?: number | undefined },
  handler: BatchHandler<Value>,
): Settings {
  checkCall('consumeBatches', log, name, options, handler);
  if ((options.order ?? 'log') !== 'log')
    throw badArgument("consumeBatches keeps the order of the whole log: leave out order, or give 'log'");
  return {
    ...sharedSettingsOf(log, name, options),
    order: 'log',
    concurrency: 1,
    maxEvents: between(1, BATCH_EVENTS_MAX, 'maxEvents', options.maxEvents ?? BATCH_EVENTS),
    handler: { handleBatch: batchesWithCodec(handler, options) },
  };
}

function checkCall(call: Call, log: LogClient, name: string, options: unknown, handler: unknown): void {
  checkClient(`the first argument of ${call}`, log);
  checkName(name);
  if (typeof handler !== 'function')
    throw wrongType(`${call}(log, name, options, handler) takes a function as its handler`, handler);
  if (Object.prototype.toString.call(handler).includes('Generator'))
    throw badArgument(`the handler of ${call} must not be a generator, whose code would never run`);
  checkOptions(call, options);
}

function sharedSettingsOf<Value>(
  log: LogClient,
  name: string,
  options: Options<Value>,
): Omit<Settings, 'maxEvents' | 'handler'> {
  const source = options.source ?? log;
  checkClient('source', source);
  const timeoutMs = options.timeoutMs ?? TIMEOUT_MS;
  const { onError, onTrouble, maxAttempts } = options;
  const inContext = callerContext();
  return {
    log,
    source,
    name,
    keys: recordKeysOf(name),
    keyPrefix: keyPrefixOf(options.keyPrefix ?? ''),
    order: orderOf(options.order ?? 'key'),
    from: options.from == null ? null : fromOf(name, options.from),
    concurrency: between(1, BEHIND_KEYS_MAX, 'concurrency', options.concurrency ?? CONCURRENCY),
    shared: options.shared === true,
    timeoutMs: timeoutMs === Infinity ? Infinity : between(1, TIMER_MS_MAX, 'timeoutMs', timeoutMs),
    retryMs: retryMsOf(options.retryMs ?? RETRY_MS),
    maxAttempts:
      maxAttempts == null || maxAttempts === Infinity
        ? undefined
        : between(1, RECORD_NUMBER_MAX, 'maxAttempts', maxAttempts),
    ttlMs: between(TTL_MS_MIN, RENEWABLE_MS_MAX, 'ttlMs', options.ttlMs ?? WORKER_TTL_MS),
    minAgeMs: minAgeMsOf(options.minAgeMs ?? 0),
    onError: onError && ((...report) => inContext(() => onError(...report))),
    onTrouble: onTrouble && ((error) => inContext(() => onTrouble(error))),
    inContext,
  };
}

export function checkClient(what: string, client: LogClient): void {
  if (!((client as unknown) instanceof LogClient))
    throw wrongType(
      `${what} must be node.log or the result of connect, from this copy of the package`,
      client,
    );
  client.calls.check('consume', {});
}

export function checkName(name: unknown): void {
  if (typeof name !== 'string') throw wrongType('the name of a consumer must be a string', name);
  if (!isName(name))
    throw badArgument(
      `the name of a consumer must have 1 to ${NAME_LENGTH_MAX} characters, and no ${NAME_END}, control character or half of a surrogate pair`,
    );
}

function keyPrefixOf(given: unknown): string {
  if (typeof given !== 'string') throw wrongType('keyPrefix must be a string', given);
  if (given !== '') checkKey(given);
  if (isReserved(given))
    throw badArgument(`no handler gets a key under ${RESERVED_PREFIX}: give another keyPrefix`);
  return given;
}

function orderOf(given: unknown): Settings['order'] {
  if (given === 'key' || given === 'log') return given;
  throw badArgument("order must be 'key' or 'log'");
}

function fromOf(name: string, given: unknown): LogStart {
  const from = startOf(given);
  if (isDate(from) && from.getTime() > Date.now())
    throw badArgument(
      `from of the consumer ${JSON.stringify(name)} is in the future, at ${from.toISOString()}: give a past time, or 'end'; to let events wait, pass minAgeMs`,
    );
  return from;
}

export function startOf(given: unknown): LogStart {
  if (given === 'end' || (isDate(given) && !Number.isNaN(given.getTime()))) return given;
  const index = wholeNumberIn(given) ?? 0;
  if (index >= 1) return index;
  throw wrongType("from must be 'end', a valid Date, or the index of a log (1 or more)", given);
}

function minAgeMsOf(given: unknown): number {
  const ms = typeof given === 'number' ? given : (wholeNumberIn(given) ?? NaN);
  if (ms >= 0) return Math.min(Math.ceil(ms), RECORD_NUMBER_MAX);
  throw wrongType('minAgeMs must be a number of ms, from 0 on', given);
}

function retryMsOf(given: unknown): Settings['retryMs'] {
  const pauses: unknown[] = [given].flat();
  if (typeof pauses[0] === 'object' || pauses.length > 2)
    throw badArgument('retryMs must be the first pause in ms, or [first, longest]');
  const first = between(1, TIMER_MS_MAX, 'retryMs', pauses[0]);
  const longest = pauses[1] ?? Math.max(first, RETRY_MS[1]);
  return [first, between(first, TIMER_MS_MAX, 'the longest pause in retryMs', longest)];
}
