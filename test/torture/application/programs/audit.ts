/** A consumer of batches: it records the indexes of all events, those of the history too. */
import { appendFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { consumeBatches } from 'mokka-cluster/client';
import { BATCHES_FILE, type Batch } from './model';
import { runProgram } from './runProgram';

/** A batch takes so long that faults come while one runs, and that a long history takes minutes. */
const STORE_MS = 25;

function rangesOf(events: readonly { index: number }[]): Batch['ranges'] {
  const ranges: [number, number][] = [];
  for (const { index } of events) {
    const last = ranges.at(-1);
    if (last?.[1] === index - 1) last[1] = index;
    else ranges.push([index, index]);
  }
  return ranges;
}

runProgram((log, stop) => {
  const audit = consumeBatches(log, 'audit', {}, async (events, { signal, finishedBefore }) => {
    await delay(STORE_MS, null, { signal });
    const batch: Batch = { ranges: rangesOf(events), finishedBefore };
    appendFileSync(BATCHES_FILE, `${JSON.stringify(batch)}\n`);
  });
  stop.addEventListener('abort', () => void audit.stop());
  return audit.done;
});
