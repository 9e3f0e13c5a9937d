import type { ConsumerList, ConsumerStatus } from '../shared/consumers/consumerStatus';
import { MS_PER_S, gauge, type Metric, type Sample, type Value } from './Metric';

/** The part of a snapshot with the consumers; null for a node that does not report them. */
export interface ConsumerSnapshot {
  readonly consumerList: ConsumerList | null;
}

/** Each name must begin with `mokka_consumer`, because the server hides those from tokens with prefixes. */
export const CONSUMER_METRICS: readonly Metric<ConsumerSnapshot>[] = [
  consumerGauge(
    'mokka_consumer_oldest_age_seconds',
    'Time since the first waiting event became due; 0 if none waits.',
    oldestAge,
  ),
  consumerGauge(
    'mokka_consumer_waiting_events',
    'Due events that are not done, up to a limit.',
    (one) => one.waiting,
  ),
  consumerGauge(
    'mokka_consumer_failing_keys',
    'Keys whose first waiting event fails.',
    (one) => one.failingKeys,
  ),
  consumerGauge(
    'mokka_consumer_paused_keys',
    'Keys that wait for the end of a RetryLater.',
    (one) => one.pausedKeys,
  ),
  consumerGauge(
    'mokka_consumer_all_keys_pause_end_timestamp_seconds',
    'The end of a RetryLater that pauses all keys; 0 if there is none.',
    (one) => (one.allKeysUntil ?? 0) / MS_PER_S,
  ),
  consumerGauge('mokka_consumer_dead_events', 'Events that were given up.', (one) => one.deadEvents),
  consumerGauge(
    'mokka_consumer_paused',
    'Whether an operator has paused the consumer.',
    (one) => one.pausedAt !== null,
  ),
  consumerGauge(
    'mokka_consumer_at_limit',
    'Whether a limit keeps it from taking new events.',
    (one) => one.isAtLimit,
  ),
  consumerGauge('mokka_consumer_running', 'Whether an instance runs.', (one) => one.instance !== null),
  gauge(
    'mokka_consumer_worker_events',
    'Events that a worker runs or has fetched ahead. A worker is its host:pid, or its instance over HTTP.',
    ({ consumerList }) => (consumerList?.consumers ?? []).flatMap(eventsOfWorkers),
  ),
  consumerGauge(
    'mokka_consumer_passed_by_trim',
    'Whether a trim has removed logs that the consumer needs.',
    (one) => one.isPassedByTrim,
  ),
  consumerGauge(
    'mokka_consumer_holds_retention',
    'Whether retain.days or retain.logs waits for the consumer.',
    (one) => one.holdsRetention,
  ),
  consumerGauge(
    'mokka_consumer_records_unusable',
    "Whether the consumer's records cannot be used, or name no first needed log.",
    (one) => one.fault !== null || one.needed === null,
  ),
  gauge(
    'mokka_consumers_unlisted',
    'Consumers beyond the limit of the list. They have no metrics.',
    ({ consumerList }) => consumerList?.unlisted ?? null,
  ),
];

function consumerGauge(
  name: string,
  help: string,
  read: (one: ConsumerStatus) => Value,
): Metric<ConsumerSnapshot> {
  return gauge(name, help, ({ consumerList }) =>
    (consumerList?.consumers ?? []).map((one) => ({ labels: { consumer: one.name }, value: read(one) })),
  );
}

/** Workers of one process have the same label, so their events are added up. */
function eventsOfWorkers({ name, workers = [] }: ConsumerStatus): Sample[] {
  const known = workers.filter(({ events }) => events !== null);
  return [...Map.groupBy(known, ({ instance }) => instance)].map(([worker, twins]) => ({
    labels: { consumer: name, worker },
    value: twins.reduce((sum, { events }) => sum + (events ?? 0), 0),
  }));
}

function oldestAge({ oldest, waiting }: ConsumerStatus): number | null {
  if (oldest !== null) return oldest.ageMs / MS_PER_S;
  return waiting === 0 ? 0 : null;
}
