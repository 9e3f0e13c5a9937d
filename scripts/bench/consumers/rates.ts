/** The rows of `--consumers` that work through a backlog. */
import { peakMemoryOf } from '../cluster/resources';
import { rounded } from '../report/percentiles';
import { rateOf } from '../report/timing';
import { isQueue } from '../systems/queues';
import type { System } from '../systems/System';
import { compareSides, type Side } from './compareSides';
import { HANDLER_MS, type Backlog, type Job } from './Job';
import { JobProcess, type JobRun } from './JobProcess';
import { backlogOf, startSource, type Source } from './Source';

const FAILING_CONCURRENCY = 64;

/** Handlers that do some work get this share of `--consumers-events`, so that they take seconds too. */
const SHORT_BACKLOG_SHARE = 0.1;

/** The row `memory` compares a backlog with one that is this many times as long. */
const LONG_BACKLOG_FACTOR = 10;

/** An empty handler of events or of batches, until the servers have confirmed that all events are done. */
export async function measureBacklog(
  run: JobRun,
  systems: readonly System[],
  kind: 'backlog' | 'batches',
): Promise<void> {
  const backlog = backlogOf(run.options.consumersEvents);
  const sources: Source[] = [];
  // With a sync for each message, JetStream would need minutes to store the backlog.
  for (const system of systems.filter((each) => each.name !== 'nats-sync' && !isQueue(each)))
    sources.push(await startSource(run, backlog, system));
  const sides = sources.map((source) => timedSide(run, source.system, source, { kind, ...backlog }));
  const queues = kind === 'backlog' ? systems.filter(isQueue) : [];
  await compareSides(run, kind, 'rate', [...sides, ...queues.map((queue) => queueSide(run, queue))]);
  for (const source of sources) await source.end();
}

/** A queue removes its jobs, so each round fills a new one. It is slower, and gets the short backlog. */
function queueSide(run: JobRun, system: System): Side {
  const job = { kind: 'backlog', ...shortBacklog(run) } as const;
  const measure = async (round: number): Promise<number> => {
    const source = await startSource(run, job, system);
    return timedSide(run, system.name, source, job).measure(round).finally(source.end);
  };
  return { name: system.name, measure };
}

/** Slow handlers while some keys always fail, beside the rate of slots that are never free. */
export async function measureFailing(run: JobRun): Promise<void> {
  const job = { kind: 'failing', concurrency: FAILING_CONCURRENCY, ...shortBacklog(run) } as const;
  const { system, target, end } = await startSource(run, job);
  await compareSides(run, 'failing', 'rate', [
    {
      name: system,
      measure: (round) => JobProcess.result(run, target, { ...job, name: `failing-${round}` }),
    },
    { name: 'ideal', measure: () => Promise.resolve((1000 * FAILING_CONCURRENCY) / HANDLER_MS) },
  ]);
  await end();
}

/** A get and a put through a handler's `tx`, beside plain transactions, at each level of `--inflight`. */
export async function measureTx(run: JobRun): Promise<void> {
  const backlog = shortBacklog(run);
  for (const concurrency of run.options.inflight) {
    const source = await startSource(run, backlog);
    const sides = (['tx', 'transactions'] as const).map((kind) =>
      timedSide(run, kind, source, { kind, concurrency, ...backlog }),
    );
    await compareSides(run, `tx, ${concurrency} at once`, 'rate', sides);
    await source.end();
  }
}

/** The peak memory of the consumer's process with a backlog, and with a longer one on the same keys. */
export async function measureMemory(run: JobRun): Promise<void> {
  const { events: fewer, keys } = backlogOf(run.options.consumersEvents);
  let firstMb: number | undefined;
  for (const events of [fewer, LONG_BACKLOG_FACTOR * fewer]) {
    const { target, end } = await startSource(run, { events, keys });
    run.progress.show(`memory with ${events} events`);
    const job = new JobProcess(run, target, { kind: 'backlog', name: 'memory', events });
    const { rate } = rateOf(events, await job.next());
    const peak_rss_mb = peakMemoryOf(job.process.pid);
    const ratio = peak_rss_mb === null ? null : rounded(peak_rss_mb / (firstMb ??= peak_rss_mb));
    run.report({ measure: 'consumers', row: 'memory', events, keys, rate, peak_rss_mb, ratio });
    await job.kill();
    await end();
  }
}

function shortBacklog({ options }: JobRun): Backlog {
  return backlogOf(Math.ceil(SHORT_BACKLOG_SHARE * options.consumersEvents));
}

/** A side whose job sends its ms. Each round has a new consumer for the same events. */
function timedSide(run: JobRun, name: string, { target }: Source, job: Omit<Job, 'name'> & Backlog): Side {
  const measure = async (round: number): Promise<number> =>
    rateOf(job.events, await JobProcess.result(run, target, { ...job, name: `${job.kind}-${round}` })).rate;
  return { name, measure };
}
