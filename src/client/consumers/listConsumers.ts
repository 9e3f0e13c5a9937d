import { flag, listOf, nullable, number, objectOf, optional, text, whole } from '../../shared/shapes';
import type {
  ConsumerList,
  ConsumerStatus,
  FailingEvent,
  OldestEvent,
  WorkerStatus,
} from '../../shared/consumers/consumerStatus';
import type { RequestOptions } from '../contract';
import type { LogClient } from '../LogClient';
import { checkClient, checkName } from './settings';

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
  isAtLimit: flag,
  needed: nullable(whole),
  isPassedByTrim: flag,
  holdsRetention: flag,
  fault: nullable(text),
  problems: listOf(text),
  failing: optional(
    listOf(objectOf<FailingEvent>({ index: whole, key: nullable(text), attempts: whole, error: text })),
  ),
});

const isList = objectOf<ConsumerList>({ consumers: listOf(isStatus), unlisted: whole });

/**
 * Asks a node for the state of the consumers. With a `name` it lists only that one, with its failing events.
 *
 * @throws RequestError NOT_FOUND for an unknown name; the signal's reason
 */
export async function listConsumers(
  log: LogClient,
  options: RequestOptions & { readonly name?: string } = {},
): Promise<ConsumerList> {
  checkClient('the first argument of listConsumers', log);
  log.calls.check('listConsumers', options);
  const { name } = options;
  if (name !== undefined) checkName(name);
  const query = name === undefined ? '' : `?name=${encodeURIComponent(name)}`;
  return log.calls.read(`/v1/consumers${query}`, options, isList);
}
