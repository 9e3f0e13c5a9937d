import { availableParallelism } from 'node:os';
import { ClientProcess } from '../clients/ClientProcess';
import { addLoad, levelLength } from '../load/fill';
import { medianRows, ratioRows, type RoundLevel } from '../report/comparison';
import type { Row, Run } from '../Run';
import { installedPeers, type Peer } from '../systems/installedPeers';
import { ourSystem } from '../systems/mokka';
import { inTurns, PEER_SIZE, type System } from '../systems/System';
import { measureApplications } from './applications';

/**
 * Appends through the shipped client, beside each installed peer through its usual npm client. In each round every
 * system gets new servers and a new client process.
 */
export async function compareClients(run: Run): Promise<void> {
  const systems = [ourSystem(), ...peersOf(run)];
  if (run.options.inflight.length > 0) await compareInflight(run, systems);
  else for (const system of systems) run.report(versionsRow(system));
  if (run.options.clients.length > 0) await measureApplications(run, systems);
}

async function compareInflight(run: Run, systems: readonly System[]): Promise<void> {
  const levels: RoundLevel[] = [];
  let nodeRows: readonly Row[] = [];
  for (const { system, round } of inTurns(systems, run.options.rounds)) {
    const measured = await measureSystem(run, system, round);
    levels.push(...measured.levels);
    nodeRows = measured.rows ?? nodeRows;
  }
  const compared = systems.length === 1 ? [] : [...medianRows(levels), ...ratioRows(levels)];
  for (const row of [...nodeRows, ...systems.map(versionsRow), ...compared]) run.report(row);
}

/** The installed peers: all, or the one with this name. */
export function peersOf(
  { options, directory, progress }: Run,
  only?: string,
  among?: readonly Peer[],
): System[] {
  if (options.size !== PEER_SIZE) {
    progress.note(`peers are skipped: they have ${PEER_SIZE} servers, and --size is ${options.size}`);
    return [];
  }
  const { peers, notes } = installedPeers(options.peersDirectory, directory, only, among);
  for (const note of notes) progress.note(note);
  return peers;
}

async function measureSystem(
  run: Run,
  { name: system, start }: System,
  round: number,
): Promise<{ levels: RoundLevel[]; rows: Row[] | undefined }> {
  const { options, progress } = run;
  progress.show(`round ${round}: ${system} starts`);
  const servers = await start(run);
  const client = new ClientProcess(system, servers.target, run.life);
  const levels: RoundLevel[] = [];
  for (const inflight of options.inflight) {
    const termBefore = await servers.term?.();
    const result = await client.run(addLoad(run, inflight, 0, levelLength(run)), ({ operations }) =>
      progress.show(`round ${round}: ${system}, ${inflight} in flight: ${operations} adds`),
    );
    const term = await servers.term?.();
    const elections = term === undefined || termBefore === undefined ? null : term - termBefore;
    const { seconds, operations, rate, p50_ms, p99_ms, max_ms, client_cores } = result;
    levels.push({ system, round, inflight, rate, p50_ms, p99_ms });
    run.report({
      measure: 'add',
      ...{ system, round, mode: options.mode, node: servers.role, size: options.size, inflight },
      ...{ key_bytes: options.keyBytes, value_bytes: options.valueBytes, seconds, operations },
      ...{ rate, p50_ms, p99_ms, max_ms, client_cores, elections },
    });
  }
  await client.end();
  const rows = await servers.rows?.();
  await servers.end();
  return { levels, rows };
}

export function versionsRow({ name, server, client, acknowledges }: System): Row {
  const machine = { node_js: process.versions.node, cores: availableParallelism() };
  return { measure: 'versions', system: name, server, client, acknowledges, ...machine };
}
