import { setTimeout as delay } from 'node:timers/promises';
import { percentile } from '../report/percentiles';
import type { Callers } from './Callers';
import type { PairedLoad } from './loads';

/** The rate of steady arrivals, as a share of one caller's rate. */
const STEADY_SHARE = 0.7;

/** Speed drifts, so one caller's rate is measured before each steady turn for this long, ms. */
const CALIBRATION_MS = 300;

/** The mean pause of the second client, so that each of its calls finds the key in use by the first, ms. */
const SECOND_CLIENT_PAUSE_MS = 10;

type Call = () => Promise<unknown>;

/** Each runs one turn. A turn ends with its last answer, so that no call runs into the other side's turn. */
export const TURN_OF_FIGURE: Record<PairedLoad['figure'], (callers: Callers) => Promise<number>> = {
  rate,
  steadyP95: (callers) => steadyP95(callers, () => callers.call(0)),
  queuedP95: (callers) => {
    let last: Promise<unknown> = Promise.resolve();
    return steadyP95(callers, () => (last = last.then(() => callers.call(0))));
  },
  secondClientP95: async (callers) => (await Promise.all([rate(callers), secondClientP95(callers)]))[1],
};

async function rate(callers: Callers, ms = callers.load.turnMs): Promise<number> {
  const startedAt = performance.now();
  let calls = 0;
  const oneAfterAnother = async (_: unknown, caller: number): Promise<void> => {
    do {
      await callers.call(caller);
      calls++;
    } while (performance.now() < startedAt + ms);
  };
  await Promise.all(Array.from({ length: callers.load.callers }, oneAfterAnother));
  return (1000 * calls) / (performance.now() - startedAt);
}

/** Calls arrive as a Poisson process: none waits for the answer to an earlier one. */
async function steadyP95(callers: Callers, call: Call): Promise<number> {
  const meanGapMs = 1000 / (STEADY_SHARE * (await rate(callers, CALIBRATION_MS)));
  const latencies: Promise<number>[] = [];
  for (let at = 0; at < callers.load.turnMs; at -= meanGapMs * Math.log(1 - Math.random()))
    latencies.push(delay(Math.round(at)).then(() => latencyOf(call)));
  return p95(await Promise.all(latencies));
}

async function secondClientP95(callers: Callers): Promise<number> {
  const end = performance.now() + callers.load.turnMs;
  const latencies: number[] = [];
  do {
    await delay(SECOND_CLIENT_PAUSE_MS * (0.5 + Math.random()));
    latencies.push(await latencyOf(() => callers.call(0, 1)));
  } while (performance.now() < end);
  return p95(latencies);
}

async function latencyOf(call: Call): Promise<number> {
  const startedAt = performance.now();
  await call();
  return performance.now() - startedAt;
}

function p95(latencies: readonly number[]): number {
  return percentile(Float64Array.from(latencies).sort(), 0.95) ?? 0;
}
