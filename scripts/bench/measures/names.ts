import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { LogClient, NewLog } from '../../../src/client';
import { NAMES_FOLDER } from '../../../src/storage/search/SearchFolder';
import { connectShipped } from '../clients/mokka';
import { servedCluster } from '../cluster/servedCluster';
import { repeat } from '../load/calls';
import { Payloads } from '../load/requests';
import { median, rounded } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';

const IN_FLIGHT = 256;

/** Appends with an idempotency key in a long log of such appends. */
export async function measureNames(run: Run): Promise<void> {
  const { cluster, connect } = await servedCluster(run);
  const { names: entries, rounds, keyBytes, valueBytes } = run.options;
  const payloads = new Payloads(keyBytes, valueBytes);
  let count = 0;
  const next = (isBusy: boolean): NewLog => ({
    key: isBusy ? 'busy' : payloads.key(count),
    value: payloads.value(count),
    idempotencyKey: `order-${count++}`,
  });
  const append = (log: LogClient, { key, value, idempotencyKey }: NewLog, isNamed = true): Promise<unknown> =>
    log.append(key, value, isNamed && idempotencyKey !== undefined ? { idempotencyKey } : {});

  const log = connect();
  run.progress.show(`filling: ${entries} entries`);
  await log.appendMany(
    Array.from({ length: entries })
      .keys()
      .map((at) => next(at % 2 === 0)),
  );
  for (const isBusy of [true, false]) {
    const call = isBusy ? 'appends to one key' : 'appends to new keys';
    const pairs: { plain: number; named: number }[] = [];
    for (let round = 1; round <= rounds; round++) {
      run.progress.show(`round ${round}: ${call}`);
      const plain = await rateOfCalls(run, () => append(log, next(isBusy), false));
      pairs.push({ plain, named: await rateOfCalls(run, () => append(log, next(isBusy))) });
    }
    run.report({
      measure: 'names',
      call,
      entries,
      plain_rate: median(pairs.map(({ plain }) => plain)),
      rate: median(pairs.map(({ named }) => named)),
      rate_ratio: median(pairs.map(({ plain, named }) => rounded(named / plain, 2))),
    });
  }

  for (const hasFiles of [true, false]) {
    for (const node of cluster.running) {
      await node.kill();
      if (!hasFiles)
        rmSync(join(cluster.dataDirectoryOf(node.index), NAMES_FOLDER), { recursive: true, force: true });
    }
    for (let index = 0; index < cluster.size; index++) cluster.startNode(index);
    const restarted = connectShipped(cluster.httpPortOf((await cluster.leader()).index), cluster.token);
    const ms = rounded(await msOf(() => append(restarted, next(true))), 0);
    run.report({
      measure: 'names',
      call: `first append after a restart${hasFiles ? '' : ' without files'}`,
      ms,
    });
  }
  await cluster.end();
}

async function rateOfCalls(run: Run, call: () => Promise<unknown>): Promise<number> {
  const callers = await Promise.all(Array.from({ length: IN_FLIGHT }, () => repeat(run, call)));
  return Math.round(callers.reduce((sum, { length }) => sum + length, 0) / run.options.seconds);
}
