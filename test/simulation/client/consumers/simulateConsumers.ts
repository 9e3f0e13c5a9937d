import os from 'node:os';
import { working } from '../../../../src/client/consumers/ownProcess';
import { ProcessCalls } from '../../../../src/client/consumers/ProcessCalls';
import { Backlog } from '../../../../src/consumers/backlog/Backlog';
import { EventReads } from '../../../../src/consumers/backlog/EventReads';
import { RecordStore } from '../../../../src/consumers/records/RecordStore';
import { HandOuts } from '../../../../src/consumers/workers/HandOuts';
import { EVENT_BYTES_OWN, FREE_RECORDS_SHARE, SAVE_LATE_MS } from '../../../../src/limits/work';
import { EVENTS_PREFIX } from '../../../../src/shared/consumers/records';
import { RequestError } from '../../../../src/shared/requestErrors';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { MS } from '../ClientProcess';
import { redefine, undoAll, wrap, wrapGetter, type Undo } from '../wrap';
import { RECORDS, type ConsumerPlan } from './plan';

/** The entry of a simulated event has about this many bytes. */
const ENTRY_BYTES = 64;

/** No save is broken after this time, ms. The programs have ended by then. */
const BROKEN_SAVES_MS = 12_000;

/** Shrinks a consumer's limits, so that few events reach them. Gives its pairs the same values in each run. */
export function simulateConsumers(cluster: SimulatedCluster, plan: ConsumerPlan): Undo {
  const backlogs = Backlog.prototype as unknown as Pick<Backlog, 'recorded'> & { needsVersion2: boolean };
  return undoAll([
    separateProcesses(),
    watchSaves(cluster, plan),
    shrinkRoom(plan),
    delayReadsByKey(),
    redefine(Backlog.prototype, 'keyBudget', (plan.keyEvents + 0.5) * (EVENT_BYTES_OWN + ENTRY_BYTES)),
    wrapGetter(
      backlogs,
      'needsVersion2',
      (needs, { recorded }) => needs || recorded.size > plan.listedRecords,
    ),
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

/** Only the records of events count here. Otherwise the pairs of crashed workers would take all room. */
function shrinkRoom({ room }: ConsumerPlan): Undo {
  return wrapGetter(RecordStore.prototype, 'allRecords', (records, store) => {
    if (room === Infinity) return records;
    const { index } = store['holder'].node.reads.pairs['log'].pairs;
    const count = [...index.from(EVENTS_PREFIX)].filter(([key]) => key.startsWith(EVENTS_PREFIX)).length;
    const countMax = 1 / (FREE_RECORDS_SHARE.waiting - FREE_RECORDS_SHARE.dead);
    return { ...records, countMax, count: (1 - FREE_RECORDS_SHARE.waiting) * countMax - room - 0.5 + count };
  });
}

/** Few faults would come between two writes of one save. An unknown outcome ends the hold just there. */
async function breakSome(
  cluster: SimulatedCluster,
  plan: ConsumerPlan,
  write: () => Promise<void>,
): Promise<void> {
  if (cluster.now > BROKEN_SAVES_MS * MS || 1000 * Math.random() >= plan.brokenSaves) return write();
  if (Math.random() < 0.5) await write();
  throw new RequestError('UNKNOWN_OUTCOME', 'simulated');
}

/** A leader hands out nothing while its progress is not stored. Nobody outside sees when a save begins. */
function watchSaves(cluster: SimulatedCluster, plan: ConsumerPlan): Undo {
  const handOuts = HandOuts.prototype as unknown as { lease: HandOuts['lease']; parts: HandOuts['parts'] };
  const unsavedSince = new WeakMap<RecordStore, number>();
  return undoAll([
    wrap(RecordStore.prototype, 'write', async (write, store, logs, more) => {
      const save = (): Promise<void> => breakSome(cluster, plan, () => write(logs, more));
      if (logs[0]?.key !== RECORDS.progress) return save();
      unsavedSince.getOrInsert(store, performance.now());
      await save();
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
