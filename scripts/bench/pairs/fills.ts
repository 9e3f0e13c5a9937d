/** The logs with which `--kv` fills its clusters. */
import type { Retain } from '../../../src/api';
import type { NewLog } from '../../../src/client';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { Payloads } from '../load/requests';
import type { Run } from '../Run';

/** The keys that are put again and again. */
const CHANGING_KEYS = 1000;

export const LISTED_PAIRS = 100;
export const LISTED_PREFIX = 'listed/';

/** Logs between two updates of the progress line. */
const PROGRESS_LOGS = 10_000;

export function payloadsOf({ options }: Run): Payloads {
  return new Payloads(options.keyBytes, options.valueBytes);
}

/** Appends the logs with the numbers from 0 to `count` - 1 in bulk, and waits until all nodes have them. */
export async function fill(
  { progress }: Run,
  { cluster, connect }: ServedCluster,
  count: number,
  logAt: (number: number) => NewLog,
): Promise<void> {
  function* logs(): Generator<NewLog> {
    for (let number = 0; number < count; number++) {
      if (number % PROGRESS_LOGS === 0) progress.show(`filling: ${number} of ${count} logs`);
      yield logAt(number);
    }
  }
  await connect().appendMany(logs());
  await cluster.settled();
}

/** A new cluster with the pairs that are written once. */
export async function clusterWithPairs(run: Run, retain?: Retain): Promise<ServedCluster> {
  const served = await servedCluster(run, retain);
  const payloads = payloadsOf(run);
  await fill(run, served, run.options.kvPairs, (number) => ({
    key: payloads.key(number),
    value: payloads.value(number),
    kv: 'put',
  }));
  return served;
}

/** The logs of a long log of `count` puts to a few keys. The listed pairs are among them, at equal distances. */
export function longLog(run: Run, count: number): (number: number) => NewLog {
  const payloads = payloadsOf(run);
  const distance = Math.floor(count / LISTED_PAIRS);
  return (number) => {
    const isListed = number % distance === 0 && number < LISTED_PAIRS * distance;
    const key = isListed
      ? `${LISTED_PREFIX}${number / distance}`
      : payloads.key(run.options.kvPairs + (number % CHANGING_KEYS));
    return { key, value: payloads.value(number), kv: 'put' };
  };
}

/** @throws Error when a read has found nothing: that would be measured as a quick one. */
export async function found(read: Promise<unknown>): Promise<void> {
  if ((await read) === null) throw new Error('a key that was written is missing');
}
