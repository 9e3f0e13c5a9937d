/** A leader's errors and notices for workers, each with its way out. */
import { commandFor, faultAdvice, theConsumer } from '../../shared/consumers/consumerWords';
import { WORKERS_MAX } from '../../shared/consumers/recordLimits';
import type { Control, RecordFault } from '../../shared/consumers/records';
import type { Notice, WorkRequest } from '../../shared/consumers/work';
import { badArgument, RequestError, TrimmedError } from '../../shared/requestErrors';
import { FAILURES_IN_A_ROW_MAX, SLOW_CALLS_A_SECOND } from '../../limits/work';

/** The failure of the only event that a lost worker ran. */
export const ENDED_WORKER =
  'the process ended or lost its lock while only this event ran: check whether the event crashes it, blocks it for most of ttlMs, or outlasts a stop; an unrelated crash can be blamed on an event too';

export function otherOption(
  request: WorkRequest,
  option: 'keyPrefix' | 'order',
  control: Control,
): RequestError {
  return badArgument(
    `${theConsumer(request)} has the ${option} ${JSON.stringify(control[option])}, not ${JSON.stringify(request[option])}: keep that ${option}, or use a new name; or else stop its instances, and run ${commandFor('remove', request.name)}`,
  );
}

export function unusableRecord(name: string, fault: RecordFault): RequestError {
  return badArgument(`${theConsumer({ name })} cannot go on, because ${faultAdvice(name, fault)}`);
}

export function trimmedStart(name: string, from: number, floor: number): TrimmedError {
  return new TrimmedError(
    floor,
    `${theConsumer({ name })} cannot begin at log ${from}, because the logs up to ${floor} are trimmed: give a later from, or none`,
  );
}

export function lateStart(name: string, from: number, end: number): RequestError {
  return badArgument(
    `${theConsumer({ name })} cannot begin at log ${from}, because the log ends at ${end}: give an earlier from, 'end', or a Date for a time`,
  );
}

export function trimmedEvents(name: string, needed: number, floor: number): TrimmedError {
  return new TrimmedError(
    floor,
    `${theConsumer({ name })} needs the logs from ${needed} on, but those up to ${floor} are trimmed, so events may be lost: to go on without them, run ${commandFor('skip', name, '--trimmed')}`,
  );
}

/** @param key null if this leader has never seen the key */
export function trimmedKey(name: string, key: string | null, index: number, floor: number): Notice {
  const message = `${theConsumer({ name })} has stopped ${key === null ? 'a key' : `the key ${JSON.stringify(key)}`}, because its event ${index} was trimmed before it was saved as done; other keys go on: to go on without that event, run ${commandFor('skip', name, '--trimmed')}`;
  return { code: 'TRIMMED', message, floor };
}

export function atLimit(name: string, what: string): Notice {
  const message = `${theConsumer({ name })} has ${what}: it takes no new events until some of them are done`;
  return { code: 'BUSY', message };
}

export function slowed(name: string): Notice {
  const message = `${theConsumer({ name })} has had ${FAILURES_IN_A_ROW_MAX} failures in a row, so its target is probably down: it starts at most ${SLOW_CALLS_A_SECOND} calls a second, until one succeeds`;
  return { code: 'BUSY', message };
}

export function cannotSave(name: string, cause: RequestError): RequestError {
  const message = `${theConsumer({ name })} cannot save its progress, and starts no handler until it can: ${cause.message}`;
  return new RequestError('STORE_FULL', message, { cause });
}

export function lostWorker(name: string): RequestError {
  return new RequestError('LOCK_LOST', {
    cause: `this worker of ${theConsumer({ name })} has lost its pair, which has expired or was changed`,
    advice: 'begin again without the field worker',
  });
}

export function tooManyWorkers(name: string): RequestError {
  return new RequestError('BUSY', `${theConsumer({ name })} has ${WORKERS_MAX} older workers: stop some`);
}

export function outdatedRequest(): RequestError {
  return badArgument(
    'this worker has sent a later request already: send the field worker of the last answer',
  );
}

export function outdatedLeader(): RequestError {
  return new RequestError('NO_LEADER', 'this worker knows a later leader than this node: try again');
}

export function silentWorker(name: string): Notice {
  const message = `${theConsumer({ name })} has had no request from this worker for its ttlMs, or was restored; its results are dropped, and its events run again: during a job, send a request each second`;
  return { code: 'LOCK_LOST', message };
}

export function falseCondition(key: string, index: number): Notice {
  const message = `the condition on the key ${JSON.stringify(key)} is false; nothing was stored, and the event comes again: read anew`;
  return { code: 'CONDITION_FAILED', message, index };
}

export function droppedResult(index: number): Notice {
  const message = `the event ${index} is not this worker's, so its result is dropped: send the worker of the last answer, and end the jobs that abort lists`;
  return { code: 'LOCK_LOST', message, index };
}

export function awaitsReports(): RequestError {
  return new RequestError(
    'BUSY',
    'a new leader stores these writes once all workers have reported: try again',
  );
}
