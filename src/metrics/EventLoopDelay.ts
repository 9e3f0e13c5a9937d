import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { Sample } from './Metric';

/**
 * How often the delay of the event loop is measured, ms: half an election timeout. Each sample wakes the
 * node.
 */
export const EVENT_LOOP_SAMPLE_MS = 100;

/** The shortest time that quantiles cover, ms, even if they are read more often. */
export const EVENT_LOOP_WINDOW_MS = 5000;

const QUANTILES = [0.5, 0.99, 1];
const NS_PER_S = 1e9;
const SAMPLE_S = EVENT_LOOP_SAMPLE_MS / 1000;

/**
 * Measures the delay of the event loop. While the loop is blocked, no heartbeat is sent or received.
 * Quantiles cover the time since the previous scrape, but at least EVENT_LOOP_WINDOW_MS. So two scrapers at
 * about the same time get the same values. Sum and count cover all the time.
 */
export class EventLoopDelay {
  private readonly monitor = monitorEventLoopDelay({ resolution: EVENT_LOOP_SAMPLE_MS });
  private windowSince = performance.now();
  /** The sum of all delays, in seconds, before the monitor's last reset. */
  private pastSum = 0;
  /** The number of samples before the monitor's last reset. */
  private pastCount = 0;

  constructor() {
    this.monitor.enable();
  }

  samples(): Sample[] {
    const { monitor } = this;
    const count = this.pastCount + monitor.count;
    const sum = this.pastSum + this.windowSum;
    const quantiles = QUANTILES.map((quantile) => ({
      labels: { quantile: String(quantile) },
      value: monitor.count === 0 ? 0 : delayOf(monitor.percentile(quantile * 100)),
    }));
    const now = performance.now();
    if (now - this.windowSince >= EVENT_LOOP_WINDOW_MS) {
      this.pastCount = count;
      this.pastSum = sum;
      this.windowSince = now;
      monitor.reset();
    }
    return [...quantiles, { suffix: '_sum', value: sum }, { suffix: '_count', value: count }];
  }

  close(): void {
    this.monitor.disable();
  }

  /** The sum of all delays, in seconds, since the monitor's last reset. */
  private get windowSum(): number {
    const { count, mean } = this.monitor;
    return count === 0 ? 0 : delayOf(mean) * count;
  }
}

/**
 * Converts the time between two timer ticks, which Node measures in ns, to a delay in s: the excess over the
 * configured interval.
 */
function delayOf(ns: number): number {
  return Math.max(0, ns / NS_PER_S - SAMPLE_S);
}
