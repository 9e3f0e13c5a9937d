import { hash } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient, NewLog } from '../../../src/client';
import { servedCluster } from '../cluster/servedCluster';
import { Latencies, rounded } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';
import { logsOf } from './transfer';

/** A person has this many logs, spread over the whole log. An order has as many, in the log's middle. */
const PERSON_LOGS = 5;

/** Each tenth of the logs has a prefix of its own. A round erases two tenths. */
const TENTHS = 10;

const APPENDERS = 8;

/** Erasures of one key and of every tenth log, until all nodes are done, and the appends meanwhile. */
export async function measureErasure(run: Run): Promise<void> {
  const { options, progress } = run;
  const { cluster, connect } = await servedCluster(run);
  const log = connect();
  await log.appendMany(logsOfPeople(run));
  await cluster.settled();
  // The first erasure raises the cluster's level.
  await log.erase({ key: 'nobody' });
  for (let round = 1; round <= Math.min(options.rounds, TENTHS / 2); round++) {
    progress.show(`round ${round}: erasures`);
    const order_ms = await msOf(() => log.erase({ key: `order/${round}` }));
    const person_ms = await msOf(() => log.erase({ key: `person/${round}` }));
    const copy_ms = copyMs(join(cluster.dataDirectoryOf(0), 'log'), join(cluster.directory, 'copy'));
    const tenth_ms = await msOf(() => log.erase({ keyPrefix: `${2 * round - 2}/` }));
    const p99_ms = await p99While(log, delay(Math.max(tenth_ms, 1000)));
    const erasing_p99_ms = await p99While(log, log.erase({ keyPrefix: `${2 * round - 1}/` }));
    const figures = Object.entries({ order_ms, person_ms, tenth_ms, copy_ms, p99_ms, erasing_p99_ms });
    const columns = Object.fromEntries(figures.map(([name, ms]) => [name, rounded(ms)]));
    run.report({ measure: 'erase', round, logs: options.erase, ...columns });
  }
  await cluster.end();
}

function* logsOfPeople(run: Run): Generator<NewLog> {
  const { erase: count, rounds } = run.options;
  const apart = Math.floor(count / PERSON_LOGS);
  let at = 0;
  for (const { key, value } of logsOf(run, count)) {
    const person = at % apart;
    const order = at++ - Math.floor(count / 2);
    if (person > 0 && person <= rounds) yield { key: `person/${person}`, value };
    else if (order >= 0 && order < PERSON_LOGS * rounds)
      yield { key: `order/${1 + (order % rounds)}`, value };
    else yield { key: `${at % TENTHS}/${key}`, value };
  }
}

/** The time to read, hash, write and sync the segments of one node. */
function copyMs(folder: string, copy: string): number {
  const start = performance.now();
  for (const name of readdirSync(folder)) {
    const bytes = readFileSync(join(folder, name));
    hash('sha256', bytes);
    writeFileSync(copy, bytes, { flush: true });
  }
  rmSync(copy);
  return performance.now() - start;
}

async function p99While(log: LogClient, work: Promise<unknown>): Promise<number> {
  const times = new Latencies();
  const state = { hasEnded: false };
  const append = async (): Promise<void> => {
    do times.add(await msOf(() => log.append('other', 'value')));
    while (!state.hasEnded);
  };
  await Promise.all([
    work.finally(() => (state.hasEnded = true)),
    ...Array.from({ length: APPENDERS }, append),
  ]);
  return times.summary().p99_ms ?? NaN;
}
