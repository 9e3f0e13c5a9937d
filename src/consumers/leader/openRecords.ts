/** Begins a consumer, and reads its saved state. */
import { randomBytes } from 'node:crypto';
import { wasRemoved } from '../../shared/consumers/consumerWords';
import { formatRecord, parseProgress, type Control } from '../../shared/consumers/records';
import type { WorkRequest } from '../../shared/consumers/work';
import { Backlog } from '../backlog/Backlog';
import { FailureRecords } from '../records/FailureRecords';
import { RecordStore, type Holder } from '../records/RecordStore';
import { lateStart, trimmedStart, unusableRecord } from '../records/workErrors';
import type { OpenedRecords } from './ConsumerWork';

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
 * Reads the progress, the failures and the marks. Returns null if the control pair has changed meanwhile.
 *
 * @throws RequestError BAD_ARGUMENT if the progress cannot be used
 */
export async function openRecords(
  holder: Holder,
  control: { readonly record: Control; readonly index: number },
  budget: () => number,
): Promise<Pick<OpenedRecords, 'store' | 'backlog' | 'progress' | 'failureRecords'> | null> {
  const { node, records } = holder;
  const saved = await node.reads.pairs.get(records.keys.progress);
  if ((await node.reads.pairs.get(records.keys.control))?.index !== control.index) return null;
  const progress = saved === null ? 'missing' : parseProgress(saved, control.record);
  if (typeof progress === 'string')
    throw unusableRecord(records.name, { record: 'progress', flaw: progress });
  const store = new RecordStore(holder, control.record, control.index);
  const backlog = new Backlog(control.record, progress, budget);
  backlog.marksFloor = await store.readMarks(progress.marksFrom, (mark, at) => backlog.inheritMark(mark, at));
  const failures = await store.readFailures();
  backlog.inheritFailures(failures);
  return { store, backlog, progress, failureRecords: new FailureRecords(store, failures) };
}
