/** Finds and names the consumers that a trim passes. */
import type { PassedConsumers } from '../api';
import { theConsumer } from '../shared/consumers/consumerWords';
import { CONSUMERS_PREFIX } from '../shared/consumers/records';
import { PASSED_WAIT_MS } from '../limits/consumers';
import { waitAtMost } from '../system/waitAtMost';
import { readConsumers, type Reads } from './records/readConsumers';
import { nullIfRefused } from './records/BackgroundRead';

/** The consumers that a trim names. More would bury its advice. */
const NAMED_CONSUMERS_MAX = 10;

/** The consumers that need a log up to this one. Without any, `needed` is Infinity. @throws RequestError */
export async function readPassed(reads: Reads, logNumber: number): Promise<PassedConsumers> {
  let count = 0;
  const furthestBack: { name: string; needed: number }[] = [];
  for await (const { name, needed } of readConsumers(reads, CONSUMERS_PREFIX)) {
    if (needed === null || needed > logNumber) continue;
    count++;
    furthestBack.push({ name, needed });
    furthestBack.sort((one, other) => one.needed - other.needed).splice(NAMED_CONSUMERS_MAX);
  }
  return { count, names: furthestBack.map(({ name }) => name), needed: furthestBack[0]?.needed ?? Infinity };
}

/** As {@link readPassed}, but null if the read is refused or late, as at a follower with a full disk. */
export async function readPassedInTime(reads: Reads, logNumber: number): Promise<PassedConsumers | null> {
  const read = readPassed(reads, logNumber).catch(nullIfRefused);
  await waitAtMost(PASSED_WAIT_MS, read);
  return Promise.race([read, Promise.resolve(null)]);
}

/** As in `the consumer "a"`, or `2 consumers ("a", "b")`. */
export function nameConsumers({ count, names }: PassedConsumers): string {
  if (count === 1) return theConsumer({ name: names[0] ?? '' });
  const quoted = names.map((name) => JSON.stringify(name)).join(', ');
  return `${count} consumers (${quoted}${count > names.length ? ', …' : ''})`;
}
