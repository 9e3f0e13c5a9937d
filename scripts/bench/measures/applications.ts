import { setTimeout as delay } from 'node:timers/promises';
import { ClientProcess } from '../clients/ClientProcess';
import { cpuMsOf, memoryOf } from '../cluster/resources';
import { addLoad, levelLength } from '../load/fill';
import type { Load } from '../load/load';
import { ratioOf } from '../report/comparison';
import { median, rounded } from '../report/percentiles';
import { OURS, type Row, type Run } from '../Run';
import { inTurns, type System } from '../systems/System';

/** The mean pause before a rare append, ms. */
const RARE_PAUSE_MS = 20;

/** Peers are left out above this number of clients. PostgreSQL takes 100 connections by default. */
const PEER_CLIENTS_MAX = 90;

/** The result of one system in one round. */
interface Level {
  readonly measure: 'application' | 'idle servers';
  readonly load: string;
  readonly system: string;
  /** The first one is compared between systems. */
  readonly figures: Readonly<Record<string, number | null>>;
}

/** The loads that most applications have: a rare append, none at all, and many clients with one append at a time each. */
export async function measureApplications(run: Run, systems: readonly System[]): Promise<void> {
  const levels: Level[] = [];
  for (const { system, round } of inTurns(systems, run.options.rounds))
    levels.push(...(await measureSystem(run, system, round)));
  for (const load of new Set(levels.map((level) => level.load))) {
    const roundsOf = (name: string): Level[] =>
      levels.filter((level) => level.load === load && level.system === name);
    for (const { name } of systems)
      for (const row of medianRow(roundsOf(name), roundsOf(OURS))) run.report(row);
  }
}

async function measureSystem(run: Run, { name: system, start }: System, round: number): Promise<Level[]> {
  const { options, progress, life } = run;
  progress.show(`round ${round}: ${system} starts`);
  const servers = await start(run);
  const { pids } = life;
  const client = new ClientProcess(system, servers.target, life);
  const measure = async (load: string, clients: number, how: Pick<Load, 'pauseMs'> = {}): Promise<Level> => {
    const { rate, p50_ms, p99_ms, max_ms } = await client.run(
      { ...addLoad(run, clients, 0, levelLength(run)), clients, ...how },
      ({ operations }) => progress.show(`round ${round}: ${system}, ${load}: ${operations} adds`),
    );
    const times = { p50_ms, p99_ms, max_ms };
    return {
      measure: 'application',
      load,
      system,
      figures: how.pauseMs === undefined ? { rate, ...times } : times,
    };
  };
  const levels = [await measure(`one every ${RARE_PAUSE_MS} ms`, 1, { pauseMs: RARE_PAUSE_MS })];
  progress.show(`round ${round}: ${system} is idle`);
  levels.push({ measure: 'idle servers', load: 'none', system, figures: await idleFigures(run, pids) });
  for (const count of options.clients.filter((each) => system === OURS || each <= PEER_CLIENTS_MAX))
    levels.push(await measure(count === 1 ? '1 client' : `${count} clients`, count));
  await client.end();
  await servers.end();
  return levels;
}

/** The CPU of all servers together, and the memory of one. Child processes, which PostgreSQL has, are not counted. */
async function idleFigures({ options }: Run, pids: readonly number[]): Promise<Level['figures']> {
  await delay(1000 * options.warmup);
  const before = cpuMsOf(pids);
  await delay(1000 * options.seconds);
  const after = cpuMsOf(pids);
  return {
    cpu_ms_per_s: before === null || after === null ? null : rounded((after - before) / options.seconds, 1),
    rss_mb: median(pids.flatMap((pid) => memoryOf(pid).rss_mb ?? [])),
  };
}

/** The medians of a system's rounds, and of our first figure divided by theirs. There is no row for a system that was left out. */
function medianRow(rounds: readonly Level[], ours: readonly Level[]): Row[] {
  if (rounds[0] === undefined) return [];
  const { figures: first, ...names } = rounds[0];
  const columns = Object.keys(first);
  const [compared = ''] = columns;
  const medians = columns.map(
    (name) => [name, median(rounds.flatMap(({ figures }) => figures[name] ?? []))] as const,
  );
  const ratios = rounds.flatMap(
    ({ figures }, at) => ratioOf(ours[at]?.figures[compared] ?? null, figures[compared] ?? null) ?? [],
  );
  return [
    {
      ...names,
      rounds: rounds.length,
      ...Object.fromEntries(medians),
      ours_by_theirs: names.system === OURS ? null : median(ratios),
    },
  ];
}
