import { RequestError } from '../../shared/requestErrors';
import type { LogEntry } from '../../shared/contract';
import type { FailedEvent } from '../consumerContract';
import { fieldsOf } from '../transports/Transport';
import { WARNINGS_INTERVAL_MS, WARNINGS_MAX } from './consumerLimits';
import { ERROR_LENGTH_MAX } from '../../shared/consumers/recordLimits';
import type { Settings } from './settings';
import { shortened } from '../../shared/consumers/shortened';
import { RefusedValueError } from '../pairs/RefusedValueError';

/** How many causes of an error are searched. Causes may form a circle. */
const CAUSES_MAX = 16;

/**
 * Passes an error to `onError` or `onTrouble`, or prints it. It never throws.
 *
 * @param what begins the printed line, for a handler's error that is of no single event
 */
export type Report = (error: unknown, event?: FailedEvent, what?: string) => void;

/** The reports of one instance. A bug in a callback is printed too, and does not end the consumer. */
export function reportOf({
  name,
  onError,
  onTrouble,
}: Pick<Settings, 'name' | 'onError' | 'onTrouble'>): Report {
  // Each kind has its own limit, so that a flood of failures hides no other trouble.
  const failures = new Warnings(name);
  const others = new Warnings(name);
  function warn(error: unknown, event?: FailedEvent, what?: string, ending = ''): void {
    const text = describeError(error) + originOf(error) + ending;
    if (what !== undefined) failures.print(`${what}: ${text}`);
    else if (event === undefined) others.print(text);
    else
      failures.print(
        `event ${event.index} of ${JSON.stringify(event.key)} has failed at attempt ${event.attempt}, and ${event.isDead ? 'is dead' : 'will be tried again'}: ${text}`,
      );
  }
  return (error, event, what) => {
    const isTrouble = event === undefined && what === undefined;
    const option = isTrouble && onTrouble != null ? 'onTrouble' : 'onError';
    const callback: Settings['onError'] = { onError, onTrouble }[option];
    // A program that silences failed events must still hear of a lost lock.
    if (callback == null || (isTrouble && onTrouble == null)) warn(error, event, what);
    new Promise((resolve) => resolve(event ? callback?.(error, event) : callback?.(error))).catch(
      (thrown: unknown) => warn(error, event, what, `; ${option} has failed too: ${describeError(thrown)}`),
    );
  };
}

export function failedEventOf(entry: LogEntry, attempt: number, isDead: boolean): FailedEvent {
  return { id: entry.hash, key: entry.log.key, index: entry.index, entry, attempt, isDead };
}

/** As {@link describeError}, for a consumer's records. Their readers may have no right to the value. */
export function describeForRecord(thrown: unknown): string {
  const refusal = refusalIn(thrown, CAUSES_MAX);
  return refusal === undefined ? describeError(thrown) : shortened(refusal.withoutValue, ERROR_LENGTH_MAX);
}

/** Searches an error and its causes. Each of them may repeat the message of the next. */
function refusalIn(thrown: unknown, depth: number): RefusedValueError | undefined {
  if (thrown instanceof RefusedValueError) return thrown;
  if (depth === 0 || !(thrown instanceof Error)) return undefined;
  return refusalIn(thrown.cause ?? (thrown as Partial<AggregateError>).errors?.[0], depth - 1);
}

/** A short text for anything that a handler may throw. */
export function describeError(thrown: unknown): string {
  try {
    const text = textOf(thrown);
    const { cause, errors } = Object(thrown) as Partial<AggregateError>;
    const { message } = fieldsOf(cause ?? errors?.[0]);
    const whole = typeof message === 'string' && !text.includes(message) ? `${text} (${message})` : text;
    return shortened(whole, ERROR_LENGTH_MAX);
  } catch {
    return 'a value that has no text';
  }
}

function textOf(thrown: unknown): string {
  if (thrown instanceof RequestError) return `${thrown.code}: ${thrown.message}`;
  const text = String(thrown);
  const { message } = fieldsOf(thrown);
  if (text !== '[object Object]') return text;
  return typeof message === 'string' ? message : JSON.stringify(thrown);
}

/** The first line of an error's stack that is a program's code. The text of a bug seldom says where it is. */
function originOf(thrown: unknown): string {
  try {
    const stack = thrown instanceof RequestError ? '' : ((thrown as Error).stack ?? '');
    const [, frame] = /^ {4}(at (?!.*node:).*:\d+\)?)$/m.exec(stack) ?? [];
    return frame === undefined ? '' : `, ${frame.slice(0, ERROR_LENGTH_MAX)}`;
  } catch {
    return '';
  }
}

/** Prints lines at a bounded rate, and says how many it has left out. */
class Warnings {
  private intervalEndsAt = 0;
  private count = 0;

  constructor(private readonly name: string) {}

  print(text: string): void {
    if (performance.now() >= this.intervalEndsAt) {
      if (this.count > WARNINGS_MAX) this.write(`warnings left out: ${this.count - WARNINGS_MAX}`);
      this.intervalEndsAt = performance.now() + WARNINGS_INTERVAL_MS;
      this.count = 0;
    }
    if (++this.count <= WARNINGS_MAX) this.write(text);
    if (this.count === WARNINGS_MAX + 1)
      this.write(
        'more such warnings are left out for up to a minute; the options onError and onTrouble get them all',
      );
  }

  private write(text: string): void {
    console.warn(`mokka-cluster: consumer ${JSON.stringify(this.name)}: ${text.replace(/\p{Cc}+/gu, ' ')}`);
  }
}
