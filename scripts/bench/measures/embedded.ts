import { ClientProcess } from '../clients/ClientProcess';
import { BenchCluster } from '../cluster/BenchCluster';
import type { NodeMode } from '../cluster/BenchNode';
import { addLoad, levelLength } from '../load/fill';
import type { OnProgress } from '../load/load';
import { requestLoad } from '../load/runLoad';
import type { Role } from '../options';
import { medianRows, ratioRows, type RoundLevel } from '../report/comparison';
import type { Run } from '../Run';
import { inTurns } from '../systems/System';

interface Way {
  readonly system: string;
  readonly mode: NodeMode;
  /** The member whose process appends. null: a client with all endpoints, in its own process. */
  readonly inside: Role | null;
}

const WAYS: readonly Way[] = [
  { system: 'node.log, leader', mode: 'embedded', inside: 'leader' },
  { system: 'node.log, follower', mode: 'embedded', inside: 'follower' },
  { system: 'connect, startNode', mode: 'embedded', inside: null },
  { system: 'connect, cluster_node', mode: 'client', inside: null },
];

/**
 * Appends through `node.log`, beside the client over HTTP. In each round another way is the first. Each gets new members,
 * so that none finds the log or the optimised code of another.
 */
export async function measureEmbedded(run: Run): Promise<void> {
  const levels: RoundLevel[] = [];
  for (const { system: way, round } of inTurns(WAYS, run.options.rounds))
    levels.push(...(await measureWay(run, way, round)));
  for (const row of medianRows(levels)) run.report(row);
  const embedded = WAYS.filter(({ inside }) => inside !== null).map(({ system }) => system);
  for (const of of embedded) {
    const compared = levels.filter(({ system }) => system === of || !embedded.includes(system));
    for (const { measure, ...row } of ratioRows(compared, of)) run.report({ measure, of, ...row });
  }
}

async function measureWay(run: Run, { system, mode, inside }: Way, round: number): Promise<RoundLevel[]> {
  const { options, directory, life, progress } = run;
  progress.show(`round ${round}: ${system} starts`);
  const cluster = await BenchCluster.start({ size: options.size, mode, directory, http: true }, life);
  const node = await cluster.nodeOfRole(inside ?? 'leader');
  const ports = cluster.running.map(({ index }) => cluster.httpPortOf(index));
  const client =
    inside === null
      ? new ClientProcess(system, { client: 'mokka', ports, token: cluster.token }, life)
      : null;
  const levels: RoundLevel[] = [];
  for (const inflight of options.inflight) {
    const load = addLoad(run, inflight, 0, levelLength(run));
    const show: OnProgress = ({ operations }) =>
      progress.show(`round ${round}: ${system}, ${inflight} in flight: ${operations} adds`);
    const termBefore = (await node.info()).currentTerm;
    const { rate, p50_ms, p99_ms, max_ms } = await (client?.run(load, show) ??
      requestLoad(node, system, { load }, show));
    const elections = (await node.info()).currentTerm - termBefore;
    const level = { system, round, inflight, rate, p50_ms, p99_ms };
    levels.push(level);
    run.report({ measure: 'add', ...level, max_ms, elections });
  }
  await client?.end();
  await cluster.end();
  return levels;
}
