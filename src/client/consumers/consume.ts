import { msOf } from '../arguments/checkArguments';
import { checkOptions } from '../arguments/checkOptions';
import type { Consumer, EventHandler, HandlingOptions } from '../consumerContract';
import type { LogClient } from '../LogClient';
import { HandledWaits } from './HandledWaits';
import { Instance } from './Instance';
import { settingsOf } from './settings';

/** The options of {@link consume}. */
export interface ConsumeOptions<Value = string> extends HandlingOptions<Value> {
  /** Reads the events: a second client of the same cluster, with another token. */
  readonly source?: LogClient | undefined;
}

/**
 * Calls the handler until it has succeeded once for each event, in the order of the event's key. The progress
 * is stored in the cluster, under the name. Of all instances with that name, one works, and the others take
 * over. See docs/consumers.md.
 *
 * @throws RequestError BAD_ARGUMENT; BAD_COMMAND if the client is closed. Later errors reject `done`.
 */
export function consume<Value = string>(
  log: LogClient,
  name: string,
  options: ConsumeOptions<Value>,
  handler: EventHandler<Value>,
): Consumer {
  const instance = new Instance(settingsOf(log, name, options, handler));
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
