import { isPlain, type EventResult, type WorkRequest } from '../../shared/consumers/work';
import type { EventReads } from '../backlog/EventReads';
import { droppedResult } from '../records/workErrors';
import { hasWrites, type ResultWrites } from './ResultWrites';
import type { Lease, Worker } from './Worker';
import type { WorkerParts } from './Workers';

/** The unsaved results of a report that are taken in one turn of the event loop: a few ms of work. */
const RESULTS_A_TURN = 2048;

/** The lists of a request, ready for look-ups. */
interface Outcomes {
  readonly request: WorkRequest;
  readonly done: ReadonlySet<number>;
  readonly endings: ReadonlyMap<number, EventResult>;
  readonly isKept: (index: number) => boolean;
}

/**
 * Takes what a request says of its worker's events. Each request lists all that the worker keeps. So the
 * events of an answer that was lost return to the queue with the next request.
 */
export class Results {
  constructor(
    private readonly parts: WorkerParts & { readonly reads: EventReads },
    private readonly writes: ResultWrites,
  ) {}

  /** Takes a worker's first request of this epoch, with all that it had from earlier leaders. */
  async takeReport(worker: Worker, request: WorkRequest): Promise<void> {
    const { node, store, reads, reported } = this.parts;
    const { earlier } = worker;
    const { generation, number } = request.worker;
    const requests = earlier?.worker.number === number - 1 ? [earlier, request] : [request];
    for (const each of requests)
      if (each.worker.generation === store.generation) await this.takeDone(worker, each);
    const kind = generation === store.generation ? 'reported' : 'stale';
    const { retries } = store.control;
    const found = await reads.byKeys(request.running);
    worker.unleased = request.running.filter((index) => index <= node.reads.floor.logNumber);
    for (const [hash, indexes] of found) {
      if (reported.has(hash)) worker.unleased.push(...indexes);
      if (worker.isLost || reported.has(hash)) continue;
      const lease = { hash, kind, indexes, key: null, number, at: performance.now(), retries } as const;
      reported.set(hash, lease);
      worker.leases.push(lease);
    }
    worker.earlier = null;
  }

  /** Takes any later request. */
  async take(worker: Worker, request: WorkRequest): Promise<void> {
    const { store, backlog } = this.parts;
    const { generation, number } = request.worker;
    const isCurrent = generation === store.generation;
    // A retry has the same number, and cannot know of the events that an earlier try has got.
    const known = worker.leases.filter((lease) => lease.number < number);
    let results = isCurrent ? request.results : [];
    if (isPlain(request.worker) && number > worker.takenTo)
      for (const index of worker.notHeld(request.results.map((result) => result.index)))
        worker.notify(droppedResult(index));
    // The commit of a revived event deletes its dead record, also without other writes.
    const revived = new Set(known.flatMap(({ key, indexes }) => (key?.revived == null ? [] : indexes)));
    if (revived.size > 0)
      results = results.map((each) =>
        revived.has(each.index) && isSuccess(each) ? { logs: [], ...each } : each,
      );
    if (results.some(hasWrites)) results = await this.writes.commitAll(worker, known, results);
    if (worker.isLost) return;
    const done = new Set(isCurrent ? request.done : []);
    const endings = new Map<number, EventResult>();
    for (const result of results)
      if (isSuccess(result)) done.add(result.index);
      else endings.set(result.index, result);
    // A request may repeat results that are taken, and other workers have gone on since.
    if (known.some(({ indexes }) => indexes.some((index) => done.has(index))))
      backlog.finishedBefore = request.finishedBefore;
    const running = new Set(request.running);
    const isKept = (index: number): boolean => running.has(index);
    worker.unleased = worker.unleased.filter(isKept);
    const givenBack = known.filter((lease) => this.settle(lease, { done, endings, isKept, request }));
    worker.leases = worker.leases.filter(({ indexes }) => indexes.length > 0);
    for (const { key } of givenBack.reverse()) if (key !== null) this.parts.keys.giveBack(key);
  }

  /** Leaves a lease only the events that its worker keeps. Returns whether it has ended without a result. */
  private settle(lease: Lease, { done, endings, isKept, request }: Outcomes): boolean {
    const { keys, reported } = this.parts;
    const { hash, kind, indexes } = lease;
    let at = kind === 'stale' ? -1 : indexes.length - 1;
    while (at >= 0 && !done.has(indexes[at] ?? 0)) at--;
    if (at >= 0) {
      keys.finish(hash, indexes[at] ?? 0, null, lease.key);
      keys.slowdown.succeeded();
    }
    const first = at + 1 < indexes.length ? indexes[at + 1] : undefined;
    const ending = first === undefined ? undefined : endings.get(first);
    if (first === undefined || ending !== undefined) indexes.length = 0;
    else if (at >= 0 || !indexes.every(isKept)) lease.indexes = indexes.slice(at + 1).filter(isKept);
    if (lease.indexes.length > 0) return false;
    if (kind === 'reported' || kind === 'stale') reported.delete(hash);
    if (ending !== undefined && this.takeEnding(lease, ending, request)) return false;
    if (at >= 0 && lease.key !== null) keys.add(lease.key);
    return at < 0;
  }

  /**
   * Takes a failure or a pause. Returns false if the event simply runs again, as after a change of leader.
   */
  private takeEnding(
    { hash, kind, key, at, retries }: Lease,
    result: EventResult,
    request: WorkRequest,
  ): boolean {
    const { store, keys, suspects } = this.parts;
    const { index, error, retryInMs = 0, allKeys = false } = result;
    if (key === null || kind === 'stale' || store.isSkipped(index)) return false;
    // A batch leaves out skipped events.
    if (kind !== 'reported' && key.revived === null) keys.finish(hash, index - 1);
    if (key.first !== index) return false;
    suspects.reported(hash, index);
    if (error === undefined) keys.pause(key, retryInMs, allKeys);
    else if (result.giveUp === true) keys.die(key, error);
    else keys.failed(key, error, at, request.maxAttempts);
    // An operator's retry also counts for a call that had begun before the cause was mended.
    if (retries !== store.control.retries) keys.endPause(key);
    return true;
  }

  private async takeDone(worker: Worker, request: WorkRequest): Promise<void> {
    const { node, backlog, reads, keys } = this.parts;
    const { results, unsaved = '', finishedBefore } = request;
    const plain = results.filter((result) => isSuccess(result) && !hasWrites(result));
    const found = await reads.byKeys([...request.done, ...plain.map(({ index }) => index)]);
    for (const [hash, indexes] of found) keys.finish(hash, indexes.at(-1) ?? 0);
    let count = 0;
    for (const [, hash = '', index] of unsaved.matchAll(/([\w-]{1,12}):(\d{1,15})/g)) {
      if (++count % RESULTS_A_TURN === 0) await node.reads.turn();
      if (Number(index) <= node.reads.committedLogNumber) keys.finish(hash, Number(index));
    }
    if (finishedBefore !== undefined && found.size + count > 0)
      backlog.finishedBefore = Math.max(finishedBefore, backlog.finishedBefore ?? 0);
    worker.deferred.push(...results.filter(hasWrites));
  }
}

function isSuccess({ error, retryInMs }: EventResult): boolean {
  return error === undefined && retryInMs === undefined;
}
