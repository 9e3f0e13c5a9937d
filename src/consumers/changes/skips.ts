/** The kinds of `skip`. */
import { hasKeyPrefix, toLogEntry, type Entry } from '../../entry/Entry';
import type { ChangeRequests, Skipped } from '../../shared/consumers/changes';
import { commandFor, theConsumer } from '../../shared/consumers/consumerWords';
import {
  countsIn,
  isFailing,
  isRevived,
  REVIVED,
  type DeadRecord,
} from '../../shared/consumers/eventRecords';
import { SKIPPED_MAX } from '../../shared/consumers/recordLimits';
import { TRANSACTION_LOGS_MAX } from '../../shared/limits';
import { ForbiddenKeyError, RequestError, TrimmedError } from '../../shared/requestErrors';
import { nameOf } from '../backlog/Backlog';
import { isEvent } from '../backlog/EventReads';
import { FirstEvents } from '../status/EventCounts';
import { isWithin } from '../status/listEvents';
import type { Change } from './Change';
import { keyHashOf } from '../../shared/consumers/keyHash';
import { isErasedEvent } from '../records/erasedRecords';

const NONE: Skipped = { skipped: [], entry: null, lost: null };

export function skip(change: Change, { index, all, only }: ChangeRequests['skip']): Promise<Skipped> {
  const chosen = only && new Set(only);
  const isChosen = (event: number): boolean => chosen?.has(event) ?? true;
  if (index !== undefined) return skipOne(change, index);
  if (all === 'trimmed') return skipTrimmed(change);
  return all === 'dead' ? skipDead(change, isChosen) : skipFailing(change, isChosen);
}

async function skipOne(change: Change, index: number): Promise<Skipped> {
  const dead = await change.events.deadAt(index);
  const log = change.logAt(index);
  const event = log !== undefined && isWithin(nameOf(log), change.prefixes) ? log : undefined;
  const isRepeat = change.consumer.skipped.has(index);
  if (dead === null && !isRepeat) await checkWaiting(change, index, event);
  if (dead !== null || !isRepeat) {
    const pending = await change.pendingSkips();
    if (pending.length >= SKIPPED_MAX) throw tooManySkips(change);
    const skipped = [...new Set([...pending, index])];
    // The event may die before this write, as when its last failure has led to this skip.
    const record = dead ?? (log && { index, hash: keyHashOf(change.control)(nameOf(log)) });
    await change.put({ ...change.control, skipped }, record === undefined ? [] : [deleteOf(change, record)]);
  }
  return { ...NONE, skipped: [index], entry: event === undefined ? null : toLogEntry(event) };
}

/** A revived event that fails is left out. Only a skip of its index also deletes its dead record. */
async function skipFailing(change: Change, isChosen: (index: number) => boolean): Promise<Skipped> {
  const { consumer, control, progress, events } = change;
  const pending = await change.pendingSkips();
  const failing = new FirstEvents(Math.max(1, SKIPPED_MAX - pending.length));
  const add = (index: number): void => {
    if (isChosen(index) && !consumer.isSkipped(index)) failing.add({ index });
  };
  for (const index of consumer.failures.keys()) add(index);
  await events.eachWaiting((record) => {
    if (isFailing(record) && countsIn(progress, record) && !record.hash.endsWith(REVIVED)) add(record.index);
  });
  const skipped = [...new Set(failing.list.map(({ index }) => index))];
  if (pending.length + skipped.length > SKIPPED_MAX) throw tooManySkips(change);
  if (skipped.length > 0) await change.put({ ...control, skipped: [...pending, ...skipped] });
  return { ...NONE, skipped };
}

async function skipDead(change: Change, isChosen: (index: number) => boolean): Promise<Skipped> {
  const { control, events, node } = change;
  const dead: DeadRecord[] = [];
  const mayRun = (record: DeadRecord): boolean =>
    isRevived(control, record) && record.index > node.reads.floor.logNumber;
  await events.eachDead(
    (record) => !isChosen(record.index) || mayRun(record) || dead.push(record) < SKIPPED_MAX,
  );
  for (let at = 0; at < dead.length; at += TRANSACTION_LOGS_MAX)
    await change.write(dead.slice(at, at + TRANSACTION_LOGS_MAX).map((record) => deleteOf(change, record)));
  // Nodes keep a large count until the control pair changes.
  if (dead.length > 0) await change.put(control);
  return { ...NONE, skipped: dead.map(({ index }) => index) };
}

async function skipTrimmed(change: Change): Promise<Skipped> {
  const { needed: from } = change.progress;
  const to = change.node.reads.floor.logNumber;
  if (to < from) return NONE;
  await change.put({ ...change.control, skippedTo: to });
  return { ...NONE, lost: { from, to } };
}

function deleteOf(
  { events }: Change,
  record: Omit<DeadRecord, 'pair'>,
): { key: string; value: ''; kv: 'delete' } {
  return { key: events.keyOf(record), value: '', kv: 'delete' };
}

/**
 * Earlier events of the key may look unfinished: an event that crashes the process keeps them from being
 * saved. So only a failing one is a reason to refuse.
 *
 * @param event undefined if it is not there, or the token may not read it
 */
async function checkWaiting(change: Change, index: number, event: Entry | undefined): Promise<void> {
  const { name, control, progress, prefixes, node } = change;
  const notWaiting = (why: string): RequestError =>
    new RequestError(
      'NOT_FOUND',
      `log ${index} is no waiting event of ${theConsumer(change)}, because ${why}: consumers NAME shows its oldest, failing, paused and dead events`,
    );
  const floor = node.reads.floor.logNumber;
  if (index < progress.needed) throw notWaiting(`it needs no log before ${progress.needed}`);
  if (index > node.reads.committedLogNumber) throw notWaiting('there is no such log yet');
  if (index <= floor)
    throw new TrimmedError(
      floor,
      `log ${index} is trimmed: to accept the loss, run ${commandFor('skip', name, '--trimmed')}`,
    );
  if (event === undefined) {
    // The answer must not depend on that log's key, or a token could spell it out.
    let isFirst = Object.values(progress.behind).includes(index);
    await change.events.eachWaiting((record) => (isFirst ||= record.index === index));
    if (isFirst) return;
    throw new ForbiddenKeyError(
      prefixes ?? [],
      `log ${index} has a key that this token may not read, and is no key’s first waiting event`,
    );
  }
  if (isErasedEvent(event)) throw notWaiting('it is erased');
  if (!isEvent(event) || !hasKeyPrefix(event, Buffer.from(control.keyPrefix)))
    throw notWaiting('it does not handle that log');
  const first = (await change.firstsOf([event]))(event);
  if (index < first.index) throw notWaiting('it is done');
  if (index > first.index && first.isFailing && !change.consumer.isSkipped(first.index))
    throw new RequestError(
      'CHANGE_REFUSED',
      `event ${index} was not skipped, because it only waits for the failing event ${first.index}: mend or skip that one`,
    );
}

function tooManySkips(change: Change): RequestError {
  return new RequestError(
    'TOO_LARGE',
    `${theConsumer(change)} has ${SKIPPED_MAX} skipped events that no instance has passed yet: let one run first, or reset the consumer`,
  );
}
