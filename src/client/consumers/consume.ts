import { msOf } from '../arguments/checkArguments';
import { checkOptions } from '../arguments/checkOptions';
import type { BatchHandler, Consumer, EventHandler, HandlingOptions } from '../consumerContract';
import type { LogClient } from '../LogClient';
import { HandledWaits } from './HandledWaits';
import { Instance } from './Instance';
import { batchSettingsOf, settingsOf, type Settings } from './settings';

/** The options of {@link consume}. */
export interface ConsumeOptions<Value = string> extends HandlingOptions<Value> {
  /** Reads the events: a second client of the same cluster, with another token. */
  readonly source?: LogClient | undefined;
}

/** The options of {@link consumeBatches}. */
export interface ConsumeBatchesOptions<Value = string> extends Omit<
  ConsumeOptions<Value>,
  'order' | 'concurrency'
> {
  /** The most events of a batch: 1 to 10,000; 500 by default. */
  readonly maxEvents?: number | undefined;
}

/**
 * Calls the handler until it has succeeded once for each event, in the order of the event's key. The progress
 * is stored in the cluster, under the name. With `shared`, all instances with that name work. Otherwise one
 * works, and the others take over. See docs/consumers.md.
 *
 * @throws RequestError BAD_ARGUMENT; BAD_COMMAND if the client is closed. Later errors reject `done`.
 */
export function consume<Value = string>(
  log: LogClient,
  name: string,
  options: ConsumeOptions<Value>,
  handler: EventHandler<Value>,
): Consumer {
  return start(settingsOf(log, name, options, handler));
}

/**
 * As {@link consume} with `order: 'log'`, but each call gets all events that are there, up to `maxEvents`. It
 * never waits to fill a batch. After a batch fails, the next has one event, and then the sizes double.
 * `onError` gets the error of a batch without an event. `RetryLater` keeps the size.
 *
 * A batch ends before a value that the codec refuses, and leaves out skipped events. After a batch has
 * blocked the event loop for a fifth of `ttlMs`, the next is smaller, and the consumer reports that.
 *
 * @throws RequestError BAD_ARGUMENT; BAD_COMMAND if the client is closed. Later errors reject `done`.
 */
export function consumeBatches<Value = string>(
  log: LogClient,
  name: string,
  options: ConsumeBatchesOptions<Value>,
  handler: BatchHandler<Value>,
): Consumer {
  return start(batchSettingsOf(log, name, options, handler));
}

function start(settings: Settings): Consumer {
  const instance = new Instance(settings);
  const waits = new HandledWaits(instance);
  return {
    // Nothing here handles its rejection, so a program that ignores it does not go on in silence.
    done: instance.ended.then(() => instance.throwIfFailed()),
    async stop(stopOptions) {
      instance.stop(deadlineIn(stopOptions));
      await instance.ended;
    },
    handled: (index, request) => waits.add(index, request),
  };
}

/** A number is the deadline itself. `process.once('SIGTERM', consumer.stop)` passes the signal's name. */
function deadlineIn(given: unknown): number | undefined {
  if (given == null || (typeof given === 'string' && given.startsWith('SIG'))) return undefined;
  const options: { deadline?: unknown } = typeof given === 'number' ? { deadline: given } : given;
  checkOptions('stop', options);
  return options.deadline == null ? undefined : Math.max(0, msOf(options.deadline));
}
