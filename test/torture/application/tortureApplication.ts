import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TrialResult } from '../../../scripts/trial';
import { toError } from '../../../src/shared/errors';
import { Cluster } from '../../support/cluster/Cluster';
import type { TortureOptions } from '../torture';
import { Application } from './Application';
import { findViolations } from './checks';
import { findGrowth, growthTable } from './growth';
import { restoreAll } from './restoreAll';
import { Schedule } from './Schedule';
import { tally } from './tally';

export interface ApplicationOptions extends TortureOptions {
  /** The logs that nodes of the last release write before the seconds begin. */
  readonly logs: number;
}

/**
 * Runs the programs in `programs` on three real nodes, through the faults and upgrades of a {@link Schedule}.
 * Then checks what they did, what the backups restore, and that no process has grown. A run that fails keeps
 * its folder.
 */
export async function tortureApplication(options: ApplicationOptions): Promise<TrialResult> {
  const cluster = await Cluster.createWithOwnKeys();
  const application = new Application(cluster, options);
  const { supervisor, observer, history, backups } = application;
  const schedule = new Schedule(application, options);
  const { counts } = schedule;
  const report: string[] = [];

  const run = async (): Promise<string[]> => {
    options.signal?.throwIfAborted();
    options.signal?.addEventListener('abort', () => supervisor.fail(new Error('it was asked to stop')));
    options.say(`write a history of ${options.logs} logs at nodes of the last release`);
    await application.prepare();
    options.say('start the programs and the backups');
    await application.start();
    const samples = await schedule.run();
    report.push(...growthTable(samples));
    const finished = await application.finish();
    options.say('take a last backup, verify all series, and restore each');
    const outcome = { ...finished, ...(await restoreAll(application)) };
    for (const [name, count] of [...tally(outcome, history.lastIndex), ...application.desk.counts])
      counts.set(name, count);
    counts.set('killed backups', 0);
    for (const reason of backups.unfinished) {
      const name = reason === 'killed' ? 'killed backups' : `backups that failed with ${reason}`;
      counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    for (const { name, lastIndex, kept } of outcome.restored)
      report.push(`series ${name} restores logs ${kept.floor + 1} to ${lastIndex}`);
    counts.set('expired sessions', observer.expiredSessions);
    return [...findViolations({ ...outcome, counts }), ...findGrowth(samples)];
  };
  const faults = await Promise.race([supervisor.failed, run()]).catch((error: unknown) => [
    toError(error).stack ?? toError(error).message,
  ]);
  await application.end();

  const { orders, invoices, pairs, lastIndex } = observer;
  report.push(
    `${orders.length} orders, ${invoices.length} invoices, ${lastIndex} logs, ${pairs.size} pairs left`,
  );
  const words = report.join('\n');
  if (faults.length === 0) {
    await cluster.end();
    return { fault: null, counts, words };
  }
  const { folder } = supervisor;
  const fault = faults.join('\n');
  writeFileSync(join(folder, 'fault.txt'), `${fault}\n`);
  writeFileSync(
    join(folder, 'observed.json'),
    JSON.stringify({ orders, invoices, claims: observer.claims, pairs: [...pairs] }, null, 1),
  );
  return { fault, counts, words, folder };
}
