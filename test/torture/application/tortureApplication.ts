import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TrialResult } from '../../../scripts/trial';
import { toError } from '../../../src/errors';
import { Cluster } from '../../support/cluster/Cluster';
import type { TortureOptions } from '../torture';
import { Application } from './Application';
import { findViolations } from './checks';
import { findGrowth, growthTable } from './growth';
import { Schedule } from './Schedule';

/**
 * Runs the programs in `programs` on three real nodes, through the faults and upgrades of a {@link Schedule}.
 * Then checks the orders, and that no process has grown. A run that fails keeps its folder.
 */
export async function tortureApplication(options: TortureOptions): Promise<TrialResult> {
  const cluster = await Cluster.createWithOwnKeys();
  const application = new Application(cluster);
  const { supervisor, observer } = application;
  const schedule = new Schedule(application, options);
  const { counts } = schedule;
  const report: string[] = [];

  const run = async (): Promise<string[]> => {
    options.signal?.throwIfAborted();
    options.signal?.addEventListener('abort', () => supervisor.fail(new Error('it was asked to stop')));
    await application.start();
    const samples = await schedule.run();
    report.push(...growthTable(samples));
    const outcome = await application.finish();
    counts.set('acknowledged orders', outcome.acknowledged.length);
    counts.set('mails', outcome.mails.length);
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
    JSON.stringify({ orders, invoices, pairs: [...pairs] }, null, 1),
  );
  return { fault, counts, words, folder };
}
