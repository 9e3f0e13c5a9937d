import Counter from 'prom-client/lib/counter';
import Gauge from 'prom-client/lib/gauge';
import Registry from 'prom-client/lib/registry';
import { DURATION_BOUNDS_MS, type DurationCounts } from '../collections/DurationCounts';

/** A value and its labels. */
export interface Labelled {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** The name and the help text that every metric has. */
interface Named {
  readonly name: string;
  readonly help: string;
}

interface NamedWithLabels extends Named {
  readonly labelNames: readonly string[];
}

/**
 * Metrics whose values are all read from one object, a `Snapshot`, when they are requested. So they cost
 * nothing in between, and all show the same moment.
 */
export class SnapshotMetrics<Snapshot> {
  private readonly registry = new Registry();
  private snapshot: Snapshot | null = null;

  /** The content type of the text. */
  get contentType(): string {
    return this.registry.contentType;
  }

  /** All metrics, in Prometheus' text format. */
  text(snapshot: Snapshot): Promise<string> {
    // All values are read before this returns, so a concurrent call cannot replace the snapshot in between.
    this.snapshot = snapshot;
    return this.registry.metrics();
  }

  /** Removes all metrics. */
  clear(): void {
    this.registry.clear();
  }

  /**
   * Adds a gauge without labels. `read` returns null for an unknown value. Then the text has no line for the
   * metric.
   */
  gauge(named: Named, read: (snapshot: Snapshot) => number | boolean | null): void {
    this.gauges({ ...named, labelNames: [] }, (snapshot) => {
      const value = read(snapshot);
      return value === null ? [] : [{ labels: {}, value: Number(value) }];
    });
  }

  gauges(named: NamedWithLabels, read: (snapshot: Snapshot) => readonly Labelled[]): void {
    const values = (): readonly Labelled[] => this.read(read);
    new Gauge({
      ...named,
      registers: [this.registry],
      collect() {
        this.reset();
        const current = values();
        // For a metric without labels, reset sets the value to 0. An unknown value must have no line, so
        // remove it.
        if (current.length === 0 && named.labelNames.length === 0) this.remove();
        for (const { labels, value } of current) this.set(labels, value);
      },
    });
  }

  /** Adds a counter without labels. */
  counter(named: Named, read: (snapshot: Snapshot) => number): void {
    this.counters({ ...named, labelNames: [] }, (snapshot) => [{ labels: {}, value: read(snapshot) }]);
  }

  counters(named: NamedWithLabels, read: (snapshot: Snapshot) => readonly Labelled[]): void {
    const values = (): readonly Labelled[] => this.read(read);
    new Counter({
      ...named,
      registers: [this.registry],
      collect() {
        this.reset();
        for (const { labels, value } of values()) this.inc(labels, value);
      },
    });
  }

  durations(named: Named, read: (snapshot: Snapshot) => CountedDurations): void {
    const samples = (): readonly Sample[] => this.read((snapshot) => durationSamples(read(snapshot)));
    new ReadMetric({ ...named, type: 'histogram', registry: this.registry }, samples);
  }

  summary(named: Named, read: () => readonly Sample[]): void {
    new ReadMetric({ ...named, type: 'summary', registry: this.registry }, read);
  }

  private read<T>(read: (snapshot: Snapshot) => readonly T[]): readonly T[] {
    return this.snapshot === null ? [] : read(this.snapshot);
  }
}

export const MS_PER_S = 1000;

/** The data of a histogram. */
type CountedDurations = Pick<DurationCounts, 'cumulative' | 'totalMs'>;

/** The lines of a histogram, in seconds. */
function durationSamples({ cumulative, totalMs }: CountedDurations): Sample[] {
  const bounds = [...DURATION_BOUNDS_MS.map((ms) => String(ms / MS_PER_S)), '+Inf'];
  return [
    ...bounds.map((le, at) => ({ suffix: '_bucket' as const, labels: { le }, value: cumulative[at] ?? 0 })),
    { suffix: '_sum', labels: {}, value: totalMs / MS_PER_S },
    { suffix: '_count', labels: {}, value: cumulative.at(-1) ?? 0 },
  ];
}

/** One line of a metric. `suffix` follows the metric's name. */
export interface Sample {
  readonly suffix: '' | '_bucket' | '_sum' | '_count';
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

interface ReadMetricOptions {
  readonly name: string;
  readonly help: string;
  readonly type: 'histogram' | 'summary';
  readonly registry: Registry;
}

/**
 * A histogram or summary that is counted elsewhere, and only read on request. prom-client's own classes must
 * be called for each value, which takes many times as long as counting it. This class extends Gauge, because
 * that adds nothing to the values.
 */
class ReadMetric extends Gauge {
  /** The type that prom-client writes after `# TYPE`. */
  readonly type: ReadMetricOptions['type'];

  constructor(
    private readonly options: ReadMetricOptions,
    private readonly read: () => readonly Sample[],
  ) {
    const { name, help, type, registry } = options;
    super({ name, help, registers: [registry] });
    this.type = type;
  }

  override async get(): ReturnType<Gauge['get']> {
    const values = this.read().map(({ suffix, labels, value }) => ({
      metricName: this.options.name + suffix,
      labels,
      value,
    }));
    return { ...(await super.get()), values };
  }
}
