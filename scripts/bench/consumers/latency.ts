import { setTimeout as delay } from 'node:timers/promises';
import { median } from '../report/percentiles';
import { OURS } from '../Run';
import type { System } from '../systems/System';
import { compareSides } from './compareSides';
import { keyOf, now, type Job } from './Job';
import { JobProcess, type JobRun } from './JobProcess';
import { backlogOf, startSource, type Source } from './Source';

/** The pause after an event, ms. The next one must not wait behind its acknowledgement. */
const PAUSE_MS = 2;

const NO_BACKLOG = backlogOf(0);

/** From the call of an append in one process to the handler in another, beside `follow` and the peers. */
export async function measureLatency(run: JobRun, systems: readonly System[]): Promise<void> {
  const sides = systems.flatMap((system) =>
    (system.name === OURS ? (['live', 'follow'] as const) : (['live'] as const)).map((kind) => ({
      name: kind === 'live' ? system.name : kind,
      // New servers each time, since a consumer of an earlier round would still cost them work.
      async measure() {
        const source = await startSource(run, NO_BACKLOG, system);
        return medianMs(run, source, { kind, name: kind }).finally(source.end);
      },
    })),
  );
  await compareSides(run, 'latency', 'p50_ms', sides);
}

async function medianMs(run: JobRun, { target, append }: Source, job: Job): Promise<number> {
  const reader = new JobProcess(run, target, job);
  const appendFor = async (seconds: number): Promise<number[]> => {
    const all: number[] = [];
    const end = now() + 1000 * seconds;
    do {
      const calledAt = now();
      await append(keyOf(all.length, NO_BACKLOG.keys));
      all.push((await reader.next()) - calledAt);
      await delay(PAUSE_MS);
    } while (now() < end);
    return all;
  };
  await reader.next();
  await appendFor(run.options.warmup);
  const all = await appendFor(run.options.seconds);
  await reader.kill();
  return median(all) ?? NaN;
}
