import { flag, listOf, nullable, number, objectOf, optional, text, whole } from '../../shared/shapes';
import type {
  ConsumerList,
  ConsumerStatus,
  DeadEvent,
  FailingEvent,
  OldestEvent,
  PausedEvent,
  WorkerStatus,
} from '../../shared/consumers/consumerStatus';
import type { RequestOptions } from '../contract';
import type { LogClient } from '../LogClient';
import { checkClient, checkName } from './settings';
import { ERROR_LENGTH_MAX, LISTED_EVENTS_MAX } from '../../shared/consumers/recordLimits';
import { KEY_BYTES_MAX } from '../../shared/limits';
import { badArgument } from '../../shared/requestErrors';
import { contentOf } from '../answers/answers';
import { wholeNumber } from '../arguments/checkArguments';

/** Three lists of events, each with a key and an error in which JSON escapes every character. */
const ANSWER_LENGTH_MAX = 3 * LISTED_EVENTS_MAX * 6 * (KEY_BYTES_MAX + ERROR_LENGTH_MAX);

const FAILING = { index: whole, key: nullable(text), attempts: whole, error: text };

const isStatus = objectOf<ConsumerStatus>({
  name: text,
  keyPrefix: nullable(text),
  instance: nullable(text),
  workers: optional(
    listOf(objectOf<WorkerStatus>({ instance: text, events: nullable(whole), isStandby: flag })),
  ),
  waiting: nullable(whole),
  hasMoreWaiting: flag,
  oldest: nullable(objectOf<OldestEvent>({ index: whole, key: text, ageMs: number })),
  failingKeys: whole,
  pausedKeys: whole,
  allKeysUntil: nullable(whole),
  deadEvents: whole,
  pausedAt: nullable(whole),
  isAtLimit: flag,
  needed: nullable(whole),
  isPassedByTrim: flag,
  holdsRetention: flag,
  fault: nullable(text),
  problems: listOf(text),
  failing: optional(listOf(objectOf<FailingEvent>(FAILING))),
  paused: optional(
    listOf(objectOf<PausedEvent>({ index: whole, key: nullable(text), until: whole, allKeys: flag })),
  ),
  dead: optional(listOf(objectOf<DeadEvent>({ ...FAILING, diedAt: whole, isRevived: flag }))),
});

/** A node of 0.8.0 leaves these out. Its cluster can have none. */
const NONE = { pausedKeys: 0, allKeysUntil: null, deadEvents: 0, pausedAt: null };

const isList = objectOf<{
  readonly consumers: readonly Partial<ConsumerStatus>[];
  readonly unlisted: number;
}>({
  consumers: listOf((value): value is Partial<ConsumerStatus> => isStatus({ ...NONE, ...Object(value) })),
  unlisted: whole,
});

/** The options of {@link listConsumers}. */
export interface ListConsumersOptions extends RequestOptions {
  /** Lists only this consumer, with up to 1,000 each of its failing, paused and dead events. */
  readonly name?: string;
  /** For the next page of those: the index of the last event of a page. */
  readonly after?: number | undefined;
}

/**
 * Asks a node for the state of the consumers.
 *
 * @throws RequestError NOT_FOUND for an unknown name; the signal's reason
 */
export async function listConsumers(
  log: LogClient,
  options: ListConsumersOptions = {},
): Promise<ConsumerList> {
  checkClient('the first argument of listConsumers', log);
  log.calls.check('listConsumers', options);
  const { name, after } = options;
  if (name !== undefined) checkName(name);
  else if (after != null) throw badArgument('after is for the events of one consumer: give its name');
  const page = after == null ? '' : `&after=${wholeNumber('after', after)}`;
  const query = name === undefined ? '' : `?name=${encodeURIComponent(name)}${page}`;
  const request = { path: `/v1/consumers${query}`, lengthMax: ANSWER_LENGTH_MAX };
  const list = await log.calls.request(request, options, (answer) => contentOf(answer, isList));
  return { ...list, consumers: list.consumers.map((each) => ({ ...NONE, ...each }) as ConsumerStatus) };
}
