import type { ConsumerList, ConsumerStatus } from '../shared/consumers/consumerStatus';
import { MS_PER_S, type Labelled, type SnapshotMetrics } from './SnapshotMetrics';

/** The part of a snapshot with the consumers; null for a node that does not report them. */
export interface ConsumerSnapshot {
  readonly consumerList: ConsumerList | null;
}

/**
 * Adds the metrics of consumers. Each name must begin with `mokka_consumer`, because the server hides those
 * from tokens with prefixes.
 */
export function measureConsumers(metrics: Pick<SnapshotMetrics<ConsumerSnapshot>, 'gauge' | 'gauges'>): void {
  function gauge(name: string, help: string, read: (one: ConsumerStatus) => number | boolean | null): void {
    metrics.gauges({ name, help, labelNames: ['consumer'] }, ({ consumerList }) =>
      (consumerList?.consumers ?? []).flatMap((consumer) => {
        const value = read(consumer);
        return value === null ? [] : [{ labels: { consumer: consumer.name }, value: Number(value) }];
      }),
    );
  }
  gauge(
    'mokka_consumer_oldest_age_seconds',
    'Time since the first waiting event became due; 0 if none waits.',
    oldestAge,
  );
  gauge(
    'mokka_consumer_waiting_events',
    'Due events that are not done, up to a limit.',
    (one) => one.waiting,
  );
  gauge('mokka_consumer_failing_keys', 'Keys whose first waiting event fails.', (one) => one.failingKeys);
  gauge('mokka_consumer_paused_keys', 'Keys that wait for the end of a RetryLater.', (one) => one.pausedKeys);
  gauge(
    'mokka_consumer_all_keys_pause_end_timestamp_seconds',
    'The end of a RetryLater that pauses all keys; 0 if there is none.',
    (one) => (one.allKeysUntil ?? 0) / MS_PER_S,
  );
  gauge('mokka_consumer_dead_events', 'Events that were given up.', (one) => one.deadEvents);
  gauge(
    'mokka_consumer_paused',
    'Whether an operator has paused the consumer.',
    (one) => one.pausedAt !== null,
  );
  gauge(
    'mokka_consumer_at_limit',
    'Whether a limit keeps it from taking new events.',
    (one) => one.isAtLimit,
  );
  gauge('mokka_consumer_running', 'Whether an instance runs.', (one) => one.instance !== null);
  metrics.gauges(
    {
      name: 'mokka_consumer_worker_events',
      help: 'Events that a worker has, running or fetched ahead.',
      labelNames: ['consumer', 'worker'],
    },
    ({ consumerList }) => (consumerList?.consumers ?? []).flatMap(eventsOfWorkers),
  );
  gauge(
    'mokka_consumer_passed_by_trim',
    'Whether a trim has removed logs that the consumer needs.',
    (one) => one.isPassedByTrim,
  );
  gauge(
    'mokka_consumer_holds_retention',
    'Whether retain.days or retain.logs waits for the consumer.',
    (one) => one.holdsRetention,
  );
  gauge(
    'mokka_consumer_records_unusable',
    "Whether the consumer's records cannot be used, or name no first needed log.",
    (one) => one.fault !== null || one.needed === null,
  );
  metrics.gauge(
    {
      name: 'mokka_consumers_unlisted',
      help: 'Consumers beyond the limit of the list. They have no metrics.',
    },
    ({ consumerList }) => consumerList?.unlisted ?? null,
  );
}

/** Workers of one process have the same label, so their events are added up. */
function eventsOfWorkers({ name, workers = [] }: ConsumerStatus): Labelled[] {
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
