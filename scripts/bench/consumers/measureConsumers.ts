import { peersOf, versionsRow } from '../measures/clients';
import type { ConsumersRow } from '../options';
import type { Run } from '../Run';
import { QUEUES } from '../systems/queues';
import { ourSystem } from '../systems/mokka';
import type { System } from '../systems/System';
import { withJobProgram, type JobRun } from './JobProcess';
import { measureLatency } from './latency';
import { measurePauses } from './pauses';
import { measureRateLimit } from './rateLimit';
import { measureBacklog, measureFailing, measureMemory, measureTx } from './rates';
import { measureReadModel } from './readModel';
import { measureStopped } from './stopped';
import { measureWaiting } from './waiting';

const ROWS: Record<ConsumersRow, (run: JobRun, systems: readonly System[]) => Promise<void>> = {
  backlog: (run, systems) => measureBacklog(run, systems, 'backlog'),
  batches: (run, systems) => measureBacklog(run, systems, 'batches'),
  'read-model': measureReadModel,
  'rate-limit': measureRateLimit,
  latency: measureLatency,
  failing: measureFailing,
  tx: measureTx,
  pauses: measurePauses,
  memory: measureMemory,
  stopped: measureStopped,
  waiting: measureWaiting,
};

/** The rows of `--consumers`. Each has servers of its own, and each consumer a process of its own. */
export async function measureConsumers(run: Run): Promise<void> {
  const rows = run.options.consumersRows;
  const hasPeer = rows.includes('backlog') || rows.includes('batches') || rows.includes('latency');
  const systems = [
    ourSystem(),
    ...(hasPeer ? ['nats', 'nats-sync'].flatMap((name) => peersOf(run, name)) : []),
    ...(hasPeer ? peersOf(run, undefined, QUEUES) : []),
  ];
  const jobRun = withJobProgram(run);
  for (const system of systems) run.report(versionsRow(system));
  for (const row of rows) await ROWS[row](jobRun, systems);
}
