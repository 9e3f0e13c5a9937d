/** Checks that a consumer of batches has got every event, in the log's order. It may repeat events. */
import { countLeading } from '../../../src/storage/countLeading';
import type { Offenders } from './compare';
import type { Batch } from './programs/model';

/** @param events the indexes of all events, the lowest first */
export function batchOffenders(events: readonly number[], batches: readonly Batch[]): Offenders {
  const broken: string[] = [];
  const skipping: string[] = [];
  const overstating: string[] = [];
  let seen = 0;
  for (const { ranges, finishedBefore } of batches) {
    const indexes = ranges.flatMap(([first, last]) =>
      Array.from({ length: last - first + 1 }, (_, at) => first + at),
    );
    const [first = 0] = indexes;
    const name = `the batch from log ${first}`;
    const start = countLeading(events, (index) => index < first);
    if (indexes.some((index, at) => index !== events[start + at])) broken.push(name);
    if (start > seen) skipping.push(name);
    if ((finishedBefore ?? 0) > (events[seen - 1] ?? 0) + 1) overstating.push(name);
    seen = Math.max(seen, start + indexes.length);
  }
  return {
    'batches that are no run of consecutive events': broken,
    'batches that skip events': skipping,
    'batches whose finishedBefore is too high': overstating,
    'events after the last batch': events.slice(seen).map((index) => `log ${index}`),
  };
}
