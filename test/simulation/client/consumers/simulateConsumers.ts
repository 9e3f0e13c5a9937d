import os from 'node:os';
import { working } from '../../../../src/client/consumers/ownProcess';
import { ProcessCalls } from '../../../../src/client/consumers/ProcessCalls';
import { Backlog } from '../../../../src/consumers/backlog/Backlog';
import { EventReads } from '../../../../src/consumers/backlog/EventReads';
import { Saves } from '../../../../src/consumers/backlog/Saves';
import { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { HandOuts } from '../../../../src/consumers/workers/HandOuts';
import { EVENT_BYTES_OWN, SAVE_LATE_MS } from '../../../../src/limits/work';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { redefine, undoAll, wrap, type Undo } from '../wrap';
import { RECORDS, type ConsumerPlan } from './plan';

/** The entry of a simulated event has about this many bytes. */
const ENTRY_BYTES = 64;

/** Shrinks a consumer's limits, so that few events reach them. Gives its pairs the same values in each run. */
export function simulateConsumers(cluster: SimulatedCluster, plan: ConsumerPlan): Undo {
  return undoAll([
    separateProcesses(),
    watchSaves(cluster),
    delayReadsByKey(),
    redefine(Backlog.prototype, 'keyBudget', (plan.keyEvents + 0.5) * (EVENT_BYTES_OWN + ENTRY_BYTES)),
    redefine(Saves.prototype as unknown as { isMarkSmaller: boolean }, 'isMarkSmaller', plan.prefersMarks),
    wrap(os, 'hostname', () => 'unknown'),
    redefine(process, 'pid', 1),
  ]);
}

/** The simulated processes share their globals. Each has one instance, which must find no other there. */
function separateProcesses(): Undo {
  const instances = Object.assign(working(), { add: () => undefined });
  return undoAll([
    () => Reflect.deleteProperty(instances, 'add'),
    wrap(ProcessCalls, 'join', (join, _, ttlMs) => {
      const calls = join(ttlMs);
      ProcessCalls['present'] = null;
      return calls;
    }),
  ]);
}

/** A leader hands out nothing while its progress is not stored. Nobody outside sees when a save begins. */
function watchSaves(cluster: SimulatedCluster): Undo {
  const handOuts = HandOuts.prototype as unknown as { lease: HandOuts['lease']; parts: HandOuts['parts'] };
  const unsavedSince = new WeakMap<RecordStore, number>();
  return undoAll([
    wrap(RecordStore.prototype, 'write', async (write, store, logs, more) => {
      if (logs[0]?.key !== RECORDS.progress) return write(logs, more);
      unsavedSince.getOrInsert(store, performance.now());
      await write(logs, more);
      unsavedSince.delete(store);
    }),
    wrap(handOuts, 'lease', (lease, { parts }, poll, key, kind) => {
      const ms = Math.floor(performance.now() - (unsavedSince.get(parts.store) ?? Infinity));
      if (ms > SAVE_LATE_MS)
        cluster.violated(`Starts: event ${key.first} is handed out ${ms} ms after a save that is not stored`);
      return lease(poll, key, kind);
    }),
  ]);
}

/** A read of a short log ends in one turn. Some take longer here, so that the main reader goes on meanwhile. */
function delayReadsByKey(): Undo {
  const reads = EventReads.prototype as unknown as { scan: EventReads['scan'] };
  return wrap(reads, 'scan', async (scan, _, ...parameters) => {
    await scan(...parameters);
    if (Math.random() < 0.3) await new Promise((resolve) => setTimeout(resolve, 50));
  });
}
