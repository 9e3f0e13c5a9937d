/** Turns logs into the events that a handler gets. */
import { badArgument, RequestError } from '../clientErrors';
import type { ConsumedEvent, EventHandler, HandlerContext, HandlingOptions } from '../consumerContract';
import type { LogEntry } from '../contract';
import { describeCause } from '../transports/Transport';
import { isPromise } from '../waits';
import { pauseIn } from './RetryLater';

/** Parses an event's value, and calls the handler or `onInvalid`. */
export type HandleEvent = (entry: LogEntry, context: HandlerContext) => unknown;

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
      if (pauseIn(cause) !== null) throw cause;
      const advice = onInvalid == null ? ': change the codec, or pass over such values with onInvalid' : '';
      const message = `parse refused the value of log ${entry.index} (${describeCause(cause)})${advice}`;
      const error = new RequestError('BAD_ARGUMENT', message, { cause });
      if (onInvalid == null) throw error;
      return onInvalid(entry.log.key, error, entry);
    },
  };
}

function eventOf<Value>(entry: LogEntry, value: Value): ConsumedEvent<Value> {
  return { id: entry.hash, key: entry.log.key, value, index: entry.index, entry };
}
