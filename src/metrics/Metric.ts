/**
 * Metrics whose values are all read from one snapshot when they are requested. So they cost nothing in
 * between, and all show the same moment. prom-client only formats them: its own classes must be called for
 * each value, which takes many times as long as counting it.
 */
import Registry from 'prom-client/lib/registry';
import { DURATION_BOUNDS_MS, type DurationCounts } from '../collections/DurationCounts';

export const MS_PER_S = 1000;

export const CONTENT_TYPE = Registry.PROMETHEUS_CONTENT_TYPE;

/** An unknown value is null, and gets no line. */
export type Value = number | boolean | null;

/** One line of a metric. `suffix` follows the metric's name. */
export interface Sample {
  readonly suffix?: '_bucket' | '_sum' | '_count';
  readonly labels?: Readonly<Record<string, string>>;
  readonly value: Value;
}

export interface Metric<Snapshot> {
  readonly type: 'gauge' | 'counter' | 'histogram' | 'summary';
  readonly name: string;
  readonly help: string;
  readonly read: (snapshot: Snapshot) => Value | Sample[];
}

function ofType(type: Metric<never>['type']) {
  return <Snapshot>(name: string, help: string, read: Metric<Snapshot>['read']): Metric<Snapshot> => ({
    type,
    name,
    help,
    read,
  });
}

export const gauge = ofType('gauge');
export const counter = ofType('counter');
export const histogram = ofType('histogram');
export const summary = ofType('summary');

/** The lines of a histogram, in seconds. */
export function durations({ cumulative, totalMs }: Pick<DurationCounts, 'cumulative' | 'totalMs'>): Sample[] {
  const bounds = [...DURATION_BOUNDS_MS.map((ms) => String(ms / MS_PER_S)), '+Inf'];
  return [
    ...bounds.map((le, at) => ({ suffix: '_bucket' as const, labels: { le }, value: cumulative[at] ?? 0 })),
    { suffix: '_sum', value: totalMs / MS_PER_S },
    { suffix: '_count', value: cumulative.at(-1) ?? 0 },
  ];
}

/** The metrics in Prometheus' text format. */
export function metricsText<Snapshot>(
  metrics: readonly Metric<Snapshot>[],
  snapshot: Snapshot,
): Promise<string> {
  const registry = new Registry();
  for (const { type, name, help, read } of metrics) {
    const found = read(snapshot);
    const samples: Sample[] = Array.isArray(found) ? found : [{ value: found }];
    const values = samples.flatMap(({ suffix = '', labels, value }) =>
      value === null ? [] : { metricName: name + suffix, labels, value: Number(value) },
    );
    registry.registerMetric({ name, get: () => ({ type, name, help, values }) });
  }
  return registry.metrics();
}
