import { setTimeout as delay } from 'node:timers/promises';
import { median, rounded } from '../report/percentiles';
import { now, TTL_MS } from './Job';
import { JobProcess, type JobRun } from './JobProcess';
import { backlogOf, startSource } from './Source';

/** More than two instances can handle in a round, at 800 a second. */
const EVENTS = 10_000;

/** The time for the second instance to begin its wait for the lock, ms. */
const STANDBY_MS = 500;

/** The rounds spread their signals over this time, ms. It covers the time between two renewals of the lock. */
const SPREAD_MS = TTL_MS / 3;

/** Each ends the working instance, and returns the time at which its work ended. */
const ENDINGS = {
  async deploy(working: JobProcess): Promise<number> {
    working.process.kill('SIGTERM');
    return working.next().finally(() => working.kill());
  },
  async 'kill -9'(working: JobProcess): Promise<number> {
    const killedAt = now();
    await working.kill();
    return killedAt;
  },
};

/** From the end of one instance's work during a backlog to the first call at an instance that has waited. */
export async function measurePauses(run: JobRun): Promise<void> {
  const { rounds } = run.options;
  const source = await startSource(run, backlogOf(EVENTS));
  let consumers = 0;
  for (const [after, end] of Object.entries(ENDINGS)) {
    const all_ms: number[] = [];
    for (let round = 0; round < rounds; round++) {
      run.progress.show(`round ${round + 1}: ${after}`);
      const name = `pauses-${++consumers}`;
      const start = async (): Promise<JobProcess> => {
        const instance = new JobProcess(run, source.target, { kind: 'instance', name });
        await instance.next();
        return instance;
      };
      const working = await start();
      await working.next();
      const waiting = await start();
      await delay(STANDBY_MS + (SPREAD_MS * round) / rounds);
      const endedAt = await end(working);
      all_ms.push(rounded((await waiting.next()) - endedAt, 0));
      await ENDINGS.deploy(waiting);
    }
    const times = { median_ms: median(all_ms), max_ms: Math.max(...all_ms), all_ms };
    run.report({ measure: 'consumers', row: 'pauses', after, ttl_ms: TTL_MS, ...times });
  }
  await source.end();
}
