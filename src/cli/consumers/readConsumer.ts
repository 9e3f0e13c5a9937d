import type { LogClient } from '../../client';
import { noSuchConsumer } from '../../shared/consumers/consumerWords';
import { eventKeysOf, parseWaiting, type WaitingRecord } from '../../shared/consumers/eventRecords';
import { recordPrefixOf } from '../../shared/consumers/records';
import { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { CONSUMER_QUESTION_EVENTS_MAX } from './countEvents';

/**
 * Reads a consumer's records, to count what a change repeats or drops. Of its waiting keys it reads only as
 * many as such a count has.
 *
 * @throws RequestError NOT_FOUND
 */
export async function readConsumer(log: LogClient, name: string): Promise<SavedConsumer> {
  const prefix = recordPrefixOf(name);
  const pairs = await Array.fromAsync(log.kv(prefix).list(), (pair) => ({ ...pair, key: prefix + pair.key }));
  const [consumer] = await Array.fromAsync(SavedConsumer.allOf(pairs));
  if (consumer === undefined) throw noSuchConsumer(name);
  if (consumer.progress?.version !== 2) return consumer;
  const records: WaitingRecord[] = [];
  const { waiting } = eventKeysOf(name, consumer.progress.generation);
  for await (const { key } of log.kv(waiting).list({ limit: CONSUMER_QUESTION_EVENTS_MAX })) {
    const record = parseWaiting(key);
    if (record !== null) records.push(record);
  }
  consumer.addWaiting(records);
  return consumer;
}
