/** Turns logs into the events that a handler gets. */
import { badArgument } from '../../shared/requestErrors';
import type {
  BatchContext,
  BatchHandler,
  ConsumedEvent,
  EventHandler,
  HandlerContext,
  HandlingOptions,
} from '../consumerContract';
import type { LogEntry } from '../../shared/contract';
import { isPromise } from '../waits';
import { pauseIn } from './RetryLater';
import { RefusedValueError } from '../pairs/RefusedValueError';
import { isGiveUp } from './GiveUp';
import { eventOf } from '../pairs/PrefixCodec';

/** Parses an event's value, and calls the handler or `onInvalid`. */
export type HandleEvent = (entry: LogEntry, context: HandlerContext) => unknown;

/** The logs for one call of `consumeBatches`. That call sets the last two fields. */
export interface Batch extends Pick<BatchContext, 'identity' | 'finishedBefore'> {
  readonly entries: readonly LogEntry[];
  /** How many of the first entries the call is for. */
  count: number;
  /** false if `onInvalid` has run instead. */
  hasReachedHandler: boolean;
}

export type HandleBatch = (batch: Batch, context: HandlerContext) => unknown;

type CodecOptions<Value> = Pick<HandlingOptions<Value>, 'codec' | 'onInvalid'>;

/** @throws RequestError BAD_ARGUMENT */
export function withCodec<Value>(handler: EventHandler<Value>, options: CodecOptions<Value>): HandleEvent {
  const { parse, refuse } = parserOf(options);
  return (entry, context) => {
    let value: Value | PromiseLike<Value>;
    try {
      value = parse(entry);
    } catch (cause) {
      return refuse(entry, cause);
    }
    if (!isPromise(value)) return handler(eventOf(entry, value), context);
    // The call may be aborted while the codec works.
    return value.then(
      (result) => context.signal.aborted || handler(eventOf(entry, result), context),
      (cause: unknown) => context.signal.aborted || refuse(entry, cause),
    );
  };
}

/**
 * A batch ends before a value that the codec refuses. That event then has a call of its own, so `onInvalid`
 * and the handler keep the log's order.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function batchesWithCodec<Value>(
  handler: BatchHandler<Value>,
  options: CodecOptions<Value>,
): HandleBatch {
  const { parse, refuse } = parserOf(options);
  return async (batch, { signal, attempt }) => {
    const events: ConsumedEvent<Value>[] = [];
    for (const entry of batch.entries)
      try {
        let value = parse(entry);
        if (isPromise(value)) {
          value = await value;
          signal.throwIfAborted();
        }
        events.push(eventOf(entry, value));
      } catch (cause) {
        signal.throwIfAborted();
        batch.count = Math.max(1, events.length);
        if (events.length === 0) return refuse(entry, cause);
        break;
      }
    batch.hasReachedHandler = true;
    return handler(events, {
      signal,
      attempt,
      identity: batch.identity,
      finishedBefore: batch.finishedBefore,
    });
  };
}

interface Parser<Value> {
  readonly parse: (entry: LogEntry) => Value | PromiseLike<Value>;
  /** Takes the error of `parse`. It calls `onInvalid`, or throws. */
  readonly refuse: (entry: LogEntry, cause: unknown) => unknown;
}

function parserOf<Value>({ codec, onInvalid }: CodecOptions<Value>): Parser<Value> {
  if (codec != null && typeof codec.parse !== 'function')
    throw badArgument('codec must have the function parse, as JSON has');
  return {
    parse: ({ log }) => (codec == null ? (log.value.value as Value) : codec.parse(log.value.value)),
    refuse(entry, cause) {
      // A codec may fetch its schema from a target with a rate limit. The value is not invalid then.
      if (pauseIn(cause) !== null || isGiveUp(cause)) throw cause;
      const advice = onInvalid == null ? ': change the codec, or pass over such values with onInvalid' : '';
      const error = new RefusedValueError(`parse refused the value of log ${entry.index}`, cause, advice);
      if (onInvalid == null) throw error;
      return onInvalid(entry.log.key, error, entry);
    },
  };
}
