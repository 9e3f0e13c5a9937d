/** Begins a consumer, and reads its saved state. */
import { randomBytes } from 'node:crypto';
import { wasRemoved } from '../../shared/consumers/consumerWords';
import { formatRecord, parseProgress, type Control, type Progress } from '../../shared/consumers/records';
import type { WorkRequest } from '../../shared/consumers/work';
import { Backlog } from '../backlog/Backlog';
import { Wait } from '../backlog/BehindKey';
import { RecordWrites } from '../backlog/RecordWrites';
import { RecordStore, type Holder } from '../records/RecordStore';
import { lateStart, trimmedStart, unusableRecord } from '../records/workErrors';
import type { OpenedRecords } from './ConsumerWork';
import { countsIn, isRevived } from '../../shared/consumers/eventRecords';
import { shortened } from '../../shared/consumers/shortened';
import { ERROR_LENGTH_MAX } from '../../shared/consumers/recordLimits';

/**
 * Puts the control pair and the progress of a new consumer.
 *
 * @throws RequestError; TransactionRefusedError if the lock is lost, or there is a control pair by now
 */
export async function createRecords({ node, records, lock }: Holder, request: WorkRequest): Promise<void> {
  const { name, keyPrefix, order, from, minAgeMs } = request;
  const { keys } = records;
  if (from === undefined) throw wasRemoved(request);
  const floor = node.reads.floor.logNumber;
  const end = node.reads.committedLogNumber;
  const next = from === 'first' ? floor + 1 : from === 'end' ? end + 1 : from;
  if (next <= floor) throw trimmedStart(name, next, floor);
  if (next > end + 1) throw lateStart(name, next, end);
  const generation = randomBytes(8).toString('hex');
  const progress = {
    generation,
    next,
    behind: {},
    marksFrom: end + 1,
    needed: next,
    minAgeMs: minAgeMs || undefined,
  };
  const logs = [
    { key: keys.control, value: formatRecord({ generation, keyPrefix, order }), kv: 'put' as const },
    { key: keys.progress, value: formatRecord(progress), kv: 'put' as const },
  ];
  const conditions = [
    { key: keys.lock, ifIndex: lock },
    { key: keys.control, ifNoLogAfter: records.position },
  ];
  await node.logApi.transact({ logs, conditions }, { deadline: Infinity });
}

/**
 * Reads the progress, the records of events, and the marks. Returns null if the control pair has changed
 * meanwhile.
 *
 * @throws RequestError BAD_ARGUMENT if the progress cannot be used
 */
export async function openRecords(
  holder: Holder,
  control: { readonly record: Control; readonly index: number },
  budget: () => number,
): Promise<Pick<OpenedRecords, 'store' | 'backlog' | 'progress' | 'writes'> | null> {
  const { node, records } = holder;
  const saved = await node.reads.pairs.get(records.keys.progress);
  if ((await node.reads.pairs.get(records.keys.control))?.index !== control.index) return null;
  const progress = saved === null ? 'missing' : parseProgress(saved, control.record);
  if (typeof progress === 'string')
    throw unusableRecord(records.name, { record: 'progress', flaw: progress });
  const store = new RecordStore(holder, control.record, control.index);
  const backlog = new Backlog(control.record, progress, budget);
  const writes = new RecordWrites(store, backlog);
  await store.events.eachDead((record) => {
    backlog.hasDead = true;
    if (isRevived(control.record, record)) backlog.revivals.add(record);
  });
  await inheritWaits(store, backlog, progress, writes);
  await convertFailures(store, backlog, writes);
  backlog.marksFloor = await store.readMarks(progress.marksFrom, (mark, at) => backlog.inheritMark(mark, at));
  return { store, backlog, progress, writes };
}

async function inheritWaits(
  store: RecordStore,
  backlog: Backlog,
  progress: Progress,
  writes: RecordWrites,
): Promise<void> {
  const { endedTo = 0 } = progress.waits ?? {};
  await store.events.eachWaiting((record, end, pair) => {
    const known = backlog.keyOf(record.hash);
    const earlier = known?.record ?? null;
    const key = countsIn(progress, record) ? backlog.inheritRecord(record, end, known) : null;
    const outdated = key === null ? end : earlier;
    if (outdated !== null) writes.drop(store.events.keys.waiting + outdated);
    if (key !== null)
      key.wait = new Wait(key, record.kind, record.attempts, pair <= endedTo ? 0 : record.dueAt);
  });
}

/** Replaces the failures that a release before 0.9.0 has saved by waiting records. */
async function convertFailures(store: RecordStore, backlog: Backlog, writes: RecordWrites): Promise<void> {
  const failures = await store.readFailures();
  for (const index of failures.keys()) writes.drop(`${store.keys.failing}${index}`);
  for (const key of failures.size === 0 ? [] : backlog.keys) {
    const failure = failures.get(key.first);
    if (failure == null) continue;
    const { attempts, error, endedLock } = failure;
    key.wait = new Wait(
      key,
      endedLock === true ? 'blamed' : 'failing',
      attempts,
      0,
      shortened(error, ERROR_LENGTH_MAX),
    );
    backlog.changed.add(key);
  }
}
