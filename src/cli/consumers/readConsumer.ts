import { listConsumers, type LogClient } from '../../client';
import type { DeadEvent, FailingEvent } from '../../shared/consumers/consumerStatus';
import { SKIPPED_MAX } from '../../shared/consumers/recordLimits';
import { ForbiddenKeyError } from '../../shared/requestErrors';
import { noSuchConsumer } from '../../shared/consumers/consumerWords';
import { eventKeysOf, parseWaiting } from '../../shared/consumers/eventRecords';
import { recordPrefixOf } from '../../shared/consumers/records';
import { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { CONSUMER_QUESTION_EVENTS_MAX } from './countEvents';

export interface ReadConsumer {
  readonly saved: SavedConsumer;
  /** Without all waiting keys, some waiting events look as if they were done. */
  readonly hasAllKeys: boolean;
}

/** The field of a consumer's status that counts each kind of event. */
const TOTALS = { failing: 'failingKeys', dead: 'deadEvents' } as const;

/**
 * Reads a consumer's records, to count what a change repeats or drops. Of its waiting keys it reads only as
 * many as such a count has.
 *
 * @throws RequestError NOT_FOUND
 */
export async function readConsumer(log: LogClient, name: string): Promise<ReadConsumer> {
  const prefix = recordPrefixOf(name);
  const pairs = await Array.fromAsync(log.kv(prefix).list(), (pair) => ({ ...pair, key: prefix + pair.key }));
  const [saved] = await Array.fromAsync(SavedConsumer.allOf(pairs));
  if (saved === undefined) throw noSuchConsumer(name);
  if (saved.progress?.version !== 2) return { saved, hasAllKeys: true };
  const waiting = log.kv(eventKeysOf(name, saved.progress.generation).waiting);
  try {
    const keys = await Array.fromAsync(
      waiting.list({ limit: CONSUMER_QUESTION_EVENTS_MAX + 1 }),
      ({ key }) => key,
    );
    saved.addWaiting(keys.flatMap((key) => parseWaiting(key) ?? []));
    return { saved, hasAllKeys: keys.length <= CONSUMER_QUESTION_EVENTS_MAX };
  } catch (thrown) {
    if (thrown instanceof ForbiddenKeyError) return { saved, hasAllKeys: false };
    throw thrown;
  }
}

/** The first failing or dead events, by default as many as one skip takes. `total` counts all. */
export async function readEvents(
  log: LogClient,
  name: string,
  kind: keyof typeof TOTALS,
  { after = 0, most = SKIPPED_MAX } = {},
): Promise<{ readonly events: (FailingEvent & Partial<DeadEvent>)[]; readonly total: number }> {
  const events: FailingEvent[] = [];
  for (;;) {
    const [status] = (await listConsumers(log, { name, after: events.at(-1)?.index ?? after })).consumers;
    const page = status?.[kind] ?? [];
    const total = status?.[TOTALS[kind]] ?? 0;
    events.push(...page);
    if (page.length === 0 || events.length >= Math.min(most, total))
      return { events: events.slice(0, most), total };
  }
}
