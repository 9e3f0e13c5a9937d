/** Checks that a consumer of batches has got every event, in the log's order. It may repeat events. */
import { countLeading } from '../../../src/storage/countLeading';
import type { Offenders } from './compare';
import type { Batch } from './programs/model';

interface Events {
  /** The indexes of the events that no batch may leave out, the lowest first. */
  readonly events: readonly number[];
  readonly erasable: ReadonlySet<number>;
}

export function batchOffenders({ events, erasable }: Events, batches: readonly Batch[]): Offenders {
  const broken: string[] = [];
  const skipping: string[] = [];
  const overstating: string[] = [];
  let seen = 0;
  let highest = 0;
  for (const { ranges, finishedBefore } of batches) {
    const all = ranges.flatMap(([first, last]) =>
      Array.from({ length: last - first + 1 }, (_, at) => first + at),
    );
    const indexes = all.filter((index) => !erasable.has(index));
    const [first = 0] = all;
    const name = `the batch from log ${first}`;
    const start = countLeading(events, (index) => index < first);
    if (indexes.some((index, at) => index !== events[start + at])) broken.push(name);
    if (start > seen) skipping.push(name);
    if ((finishedBefore ?? 0) > highest + 1) overstating.push(name);
    highest = Math.max(highest, all.at(-1) ?? 0);
    seen = Math.max(seen, start + indexes.length);
  }
  return {
    'batches that are no run of consecutive events': broken,
    'batches that skip events': skipping,
    'batches whose finishedBefore is too high': overstating,
    'events after the last batch': events.slice(seen).map((index) => `log ${index}`),
  };
}
