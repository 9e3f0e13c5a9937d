import type { StoredWork } from '../../api';
import { AWAITED_WORKER_MS, IDLE_CHECK_MS, IDLE_WORKER_MS, READ_STEP_LOGS } from '../../limits/work';
import type { Control, Progress } from '../../shared/consumers/records';
import { isPlain, type Reached, type WorkRequest } from '../../shared/consumers/work';
import type { WorkerPair } from '../../shared/consumers/workerPairs';
import { RequestError } from '../../shared/requestErrors';
import { EventReads } from '../backlog/EventReads';
import { MainReader } from '../backlog/MainReader';
import type { RecordWrites } from '../backlog/RecordWrites';
import { Saves, type SavedWorkers } from '../backlog/Saves';
import { WorkOptions } from '../backlog/WorkOptions';
import { KeyQueue } from '../keys/KeyQueue';
import { Notices } from '../keys/Notices';
import { Suspects } from '../keys/Suspects';
import {
  awaitsReports,
  lostWorker,
  outdatedLeader,
  outdatedRequest,
  tooManyWorkers,
} from '../records/workErrors';
import { HandOuts } from '../workers/HandOuts';
import { Results } from '../workers/Results';
import { ResultWrites } from '../workers/ResultWrites';
import type { HandOut, Lease, Worker } from '../workers/Worker';
import { Workers, type WorkerParts } from '../workers/Workers';
import { ErasedEvents } from './ErasedEvents';
import type { ErasureOrder } from '../../entry/order';
import { isRevived } from '../../shared/consumers/eventRecords';

/** The saved state with which an epoch begins. */
export interface OpenedRecords extends Pick<WorkerParts, 'node' | 'records' | 'store' | 'backlog'> {
  readonly epoch: number;
  readonly progress: Progress;
  readonly writes: RecordWrites;
  /** See {@link MainReader}. */
  readonly followsTrims: boolean;
  /** Ends the leader's hold on the consumer. It then begins anew, with the saved records and the reports. */
  readonly end: (thrown: unknown) => void;
}

/** What a worker has, for people. */
export interface WorkerLoad {
  /** The index of its pair. */
  readonly index: number;
  readonly events: number;
  /** Whether it has events, or asks for some. */
  readonly isTaking: boolean;
  /** Whether all others have waited long for its report. */
  readonly isAwaited: boolean;
}

/** Only a person can mend these. Any other error ends the leader's hold. */
const LASTING = ['TRIMMED', 'BAD_ARGUMENT'];

/** The work of one consumer in one epoch: under one leader's lock, and in one generation. */
export class ConsumerWork implements SavedWorkers {
  /** The error that each worker gets until the control pair changes. Only this class sets it. */
  failure: RequestError | null = null;
  readonly parts: WorkerParts & { readonly reads: EventReads };
  readonly erasedEvents: ErasedEvents;
  private readonly reader: MainReader;
  private readonly workers: Workers;
  private readonly writes: ResultWrites;
  private readonly results: Results;
  private readonly handOuts: HandOuts;
  private readonly ending = new AbortController();
  private readonly idleTimer: NodeJS.Timeout;
  private readonly openedAt = performance.now();
  private hasBegun = false;
  private hasQueuedAll = false;
  /** The control record's `retries`, as last obeyed. */
  private retries: number | undefined;
  /** That field of the progress. */
  private endedTo: number | undefined;
  private isDispatchDue = false;

  constructor(private readonly opened: OpenedRecords) {
    const { node, records, store, backlog, writes, progress } = opened;
    const { crashes = {}, waits = {} } = progress;
    const base = { node, records, store, backlog, writes, signal: this.ending.signal, fail: this.fail };
    const read = {
      ...base,
      reads: new EventReads(base),
      saves: new Saves(base),
      options: new WorkOptions(progress, node.reads),
      suspects: new Suspects(crashes),
      notices: new Notices(),
    };
    const parts = (this.parts = {
      ...read,
      keys: new KeyQueue(read, waits.triedAt),
      reported: new Map<string, Lease>(),
    });
    this.retries = crashes.retries;
    this.endedTo = waits.endedTo;
    this.reader = new MainReader(parts, opened.followsTrims);
    this.workers = new Workers(parts, crashes);
    this.writes = new ResultWrites(parts);
    this.results = new Results(parts, this.writes);
    this.handOuts = new HandOuts(parts, this.workers);
    this.erasedEvents = new ErasedEvents(parts, this.workers, () => this.handOuts.answerAll());
    parts.keys.onReady = () => this.dispatchSoon();
    // A new event then leaves before the node's other work of this turn.
    this.reader.onCaughtUp = () => this.handOuts.dispatch();
    parts.notices.onNotice = (notice) => {
      for (const worker of this.workers.working) worker.notify(notice);
      this.handOuts.answerAll();
    };
    let savedNext = 0;
    this.idleTimer = setInterval(() => {
      if (savedNext === (savedNext = parts.saves.savedNext)) this.guarded(() => this.saveIfOutdated());
    }, IDLE_CHECK_MS);
    void parts.saves.run(this, this.end);
    this.workersChanged();
  }

  get reached(): Reached {
    this.reader.passOtherLogs();
    const { needed, next } = this.parts.backlog;
    return { needed, next };
  }

  get loads(): WorkerLoad[] {
    const isLate = performance.now() - this.openedAt >= AWAITED_WORKER_MS;
    return [...this.workers.all.values()].map((worker) => {
      const { pair, eventCount: events, request, askedAt } = worker;
      const asks = this.handOuts.isWaiting(worker) || performance.now() - askedAt < IDLE_WORKER_MS;
      return {
        index: pair.index,
        events,
        isTaking: worker.mayWork && (events > 0 || (asks && request?.limit !== 0)),
        isAwaited: isLate && this.workers.isAwaited(worker),
      };
    });
  }

  /** Takes a request's results, and returns its events; null if this epoch has ended meanwhile. */
  async serve(request: WorkRequest, signal: AbortSignal): Promise<StoredWork | null> {
    const { epoch, number, index, heard = 0 } = request.worker;
    if (!this.workers.all.has(index)) this.workers.readPairs();
    const worker = this.workers.all.get(index);
    if (worker === undefined) throw tooManyWorkers(request.name);
    if (epoch > this.opened.epoch) throw outdatedLeader();
    if (number < worker.number) throw outdatedRequest();
    worker.number = number;
    worker.askedAt = performance.now();
    this.handOuts.answer(worker);
    if (epoch < this.opened.epoch) {
      // A try of this request may still get events from an earlier leader. So it cannot count as a report.
      worker.earlier = request;
      worker.isNew ||= epoch === 0;
      return this.answerOf(worker, request, null);
    }
    worker.hasHeard(heard);
    await (worker.turn = worker.turn.then(() => this.takeResults(worker, request)).catch(this.end));
    if (request.ahead >= READ_STEP_LOGS) await this.awaitReader(request.ahead);
    const handOut = await this.handOutFor(worker, request, signal);
    const maySend = (await handOut?.saved) !== false && !this.erasedEvents.areIn(handOut);
    if (this.ending.signal.aborted) return null;
    if (worker.isLost) throw lostWorker(request.name);
    if (this.failure !== null && !request.stop) throw this.failure;
    return this.answerOf(worker, request, maySend ? handOut : null);
  }

  takeMark(value: string, at: number): void {
    const { store, keys } = this.parts;
    for (const { keyHash, index } of store.eventsOfMark(value)) keys.finish(keyHash, index, at);
  }

  workerEnded(pair: WorkerPair): void {
    const worker = this.workers.all.get(pair.index);
    this.workers.ended(pair);
    if (worker !== undefined) this.handOuts.answer(worker);
    this.erasedEvents.workerEnded();
  }

  /** Takes a committed order that may cover some of the consumer's events. */
  erased(order: ErasureOrder): void {
    this.erasedEvents.take(order);
    this.parts.reads.erased();
    this.reader.erased();
    this.handOuts.requeue();
  }

  /** Call it when a worker's pair was put or has ended. */
  workersChanged(): void {
    this.workers.readPairs();
    this.update();
  }

  /** Carries out the requests of operators. Each put is also a request to save. */
  async obey(control: Control, index: number): Promise<void> {
    const { store, keys, saves } = this.parts;
    const before = store.control;
    store.takeControl(control, index);
    this.obeyRetries();
    this.handOuts.requeue();
    keys.obeySkips();
    this.reader.passOtherLogs();
    saves.requested();
    this.handOuts.answerAll();
    this.reader.wake();
    const hasRevivals = Object.entries(control.revived ?? {}).some(
      ([event, pair]) => before.revived?.[Number(event)] !== pair,
    );
    if (hasRevivals || control.revivedTo !== before.revivedTo)
      await store.events.eachDead((record) => {
        if (isRevived(control, record) && !isRevived(before, record)) keys.revive(record);
      });
    this.dispatchSoon();
  }

  close(): void {
    this.ending.abort();
    clearInterval(this.idleTimer);
    this.handOuts.isOpen = false;
    this.handOuts.answerAll();
    this.parts.keys.close();
  }

  resultsSaving(): () => void {
    const numbers = [...this.workers.all.values()].map((worker) => [worker, worker.takenTo] as const);
    return () => numbers.forEach(([worker, number]) => (worker.savedTo = number));
  }

  progressSaving(): ReturnType<SavedWorkers['progressSaving']> {
    const { backlog, keys, suspects, options } = this.parts;
    const { known, minAgeMs } = options.dueTimes;
    const needed = backlog.revivals.keys.size > 0 ? 0 : backlog.needed;
    const search = suspects.record(this.hasBegun && suspects.isSearching ? keys.firstActive : 0, needed);
    const { workers, saved } = this.workers.listing();
    const crashes = { workers, ...search, retries: this.retries };
    const waits = {
      endedTo: this.endedTo,
      triedAt: keys.failing.early.triedAt,
      known: known !== undefined && known.index >= backlog.needed ? known : undefined,
      isFull: this.opened.writes.isFull || undefined,
      isSlowed: keys.slowdown.isOn || undefined,
    };
    keys.intake.checkLimit();
    const hasWaits = Object.values(waits).some((each) => each !== undefined);
    return {
      fields: { crashes, minAgeMs: minAgeMs || undefined, waits: hasWaits ? waits : undefined },
      saved,
    };
  }

  saveEnded(newRefusal: RequestError | null): void {
    const { saves, notices } = this.parts;
    if (newRefusal !== null)
      notices.add({ code: newRefusal.code, message: newRefusal.message }, () => saves.refusal !== null);
    this.dispatchSoon();
  }

  private readonly end = (thrown: unknown): void => {
    if (!this.ending.signal.aborted) this.opened.end(thrown);
  };

  private readonly fail = (thrown: unknown): void => {
    if (thrown instanceof RequestError && LASTING.includes(thrown.code)) {
      this.failure ??= thrown;
      this.handOuts.isOpen = false;
      this.handOuts.answerAll();
    } else this.end(thrown);
  };

  private async takeResults(worker: Worker, request: WorkRequest): Promise<void> {
    const { keys } = this.parts;
    const wasPaused = keys.pausesAll;
    if (this.ending.signal.aborted) return;
    if (request.outlived !== undefined) this.workers.reportedBack(request.outlived);
    await (worker.request === null
      ? this.results.takeReport(worker, request)
      : this.results.take(worker, request));
    worker.request = { ...request, done: [], results: [], running: [], unsaved: undefined };
    worker.takenTo = request.worker.number;
    if (worker.handOut?.number !== worker.takenTo) worker.handOut = null;
    this.workers.reported(worker);
    if (request.isContended === true) this.workers.contended(worker);
    // The other workers must not begin what they have fetched ahead.
    if (keys.pausesAll && !wasPaused) this.handOuts.answerAll();
    this.update();
  }

  /**
   * Gives the main reader the steps that it needs for an answer of this many events. A quick worker would
   * otherwise get one step's events in each answer, and a request costs as much as a hundred events.
   */
  private async awaitReader(events: number): Promise<void> {
    this.reader.passOtherLogs();
    this.reader.wake();
    for (let left = events; left > 0 && this.reader.isReading; left -= READ_STEP_LOGS)
      await this.parts.node.reads.turn();
  }

  private async handOutFor(
    worker: Worker,
    request: WorkRequest,
    signal: AbortSignal,
  ): Promise<HandOut | null> {
    const { store, saves, keys } = this.parts;
    const { number, generation } = request.worker;
    if (this.ending.signal.aborted || worker.isLost || number < worker.number) return null;
    if (request.stop && worker.mayWork) {
      // Its pair ends with this answer, and is a condition of those writes.
      if (worker.deferred.length > 0 && !this.workers.haveReported) throw awaitsReports();
      await this.commitDeferred(worker);
      this.reader.passOtherLogs();
      saves.requested();
      if (!(await saves.now()) && saves.refusal !== null) throw saves.refusal;
    }
    if (request.stop || this.failure !== null || generation !== store.generation) return null;
    // A worker that had no request waiting when a pause began would start what it has fetched ahead.
    const missesPause = keys.pausesAll && !worker.knowsPause;
    const hasNews = missesPause || worker.notices.length > 0 || this.abortedOf(worker).length > 0;
    return (
      worker.handOut ?? this.handOuts.poll(worker, hasNews ? { ...request, waitMs: 0 } : request, signal)
    );
  }

  private answerOf(worker: Worker, request: WorkRequest, handOut: HandOut | null): StoredWork {
    const { store, backlog, keys } = this.parts;
    const { worker: ticket, running } = request;
    // A worker learns of a new generation only when it has no event of the old one.
    const isStale = ticket.generation !== store.generation && running.length > 0;
    const generation = isStale ? ticket.generation : store.generation;
    const drains = this.handOuts.isDraining(worker) ? 'soon' : undefined;
    // A plain worker may still run the events of an earlier pair.
    const foreign = isPlain(ticket) && ticket.epoch === this.opened.epoch ? worker.notHeld(running) : [];
    const heard = worker.heard + worker.notices.length;
    if (ticket.number === worker.number) worker.knowsPause = keys.pausesAll;
    const content: StoredWork['content'] = {
      worker: { ...ticket, generation, epoch: this.opened.epoch, number: ticket.number + 1, heard },
      attempts: handOut?.attempts ?? [],
      abort: isStale ? running : [...new Set([...this.abortedOf(worker), ...foreign])],
      notices: [...worker.notices],
      control: store.controlIndex,
      savedTo: worker.savedTo,
      revived: handOut?.revived,
      alone: worker.runsAlone ? 'now' : drains,
      isPaused: keys.pausesAll || undefined,
      finishedBefore: backlog.finishedBefore,
    };
    return { content, entries: handOut?.entries ?? [] };
  }

  private abortedOf(worker: Worker): number[] {
    const { store } = this.parts;
    if (store.control.skipped === undefined && store.skippedTo + store.erased.size === 0)
      return worker.unleased;
    const held = worker.leases.flatMap(({ indexes }) => indexes);
    return [...worker.unleased, ...held.filter((index) => store.isSkipped(index))];
  }

  /** Follows a change of the workers, or of their options. */
  private update(): void {
    const { options, saves, keys } = this.parts;
    const { dueTimes } = options;
    const { working, haveReported } = this.workers;
    options.update(working.flatMap(({ request }) => request ?? []));
    if (options.dueTimes !== dueTimes) {
      keys.paused.endYoung();
      saves.progressChanged();
    }
    if (this.handOuts.isOpen) this.workers.beginWork();
    else if (!this.hasBegun && haveReported && working.length > 0) this.begin().catch(this.fail);
    this.dispatchSoon();
  }

  private async begin(): Promise<void> {
    const { keys, signal } = this.parts;
    this.hasBegun = true;
    const rest = await keys.begin();
    for (const worker of this.workers.all.values()) await this.commitDeferred(worker);
    if (signal.aborted) return;
    this.handOuts.isOpen = this.failure === null;
    const queued = keys.queueRest(rest, () => {
      this.hasQueuedAll = true;
      this.obeyRetries();
      this.dispatchSoon();
    });
    this.workers.beginWork();
    this.dispatchSoon();
    await Promise.all([queued, this.reader.run(keys.intake)]);
  }

  private commitDeferred(worker: Worker): Promise<void> {
    return (worker.turn = worker.turn.then(() => this.writes.commitDeferred(worker)).catch(this.end));
  }

  private obeyRetries(): void {
    const { node, store, keys, suspects, saves } = this.parts;
    if (!this.hasQueuedAll || store.control.retries === this.retries) return;
    this.retries = store.control.retries;
    suspects.followsCrash = false;
    this.endedTo = node.reads.committedLogNumber;
    keys.endPauses();
    saves.progressChanged();
  }

  /** Hands out events when this turn of the event loop has brought all that it will. */
  private dispatchSoon(): void {
    if (this.isDispatchDue) return;
    const { backlog, keys } = this.parts;
    const { next } = backlog;
    this.isDispatchDue = true;
    setImmediate(() => {
      this.isDispatchDue = false;
      // A batch gets all events that are there, and the reader may need several turns for those.
      if (backlog.isInLogOrder && backlog.next > next && keys.intake.hasCapacity) {
        this.reader.wake();
        this.dispatchSoon();
        return;
      }
      this.guarded(() => this.handOuts.dispatch());
      // The answers leave first, so that the next events are read while the workers are busy.
      setImmediate(() => this.reader.wake());
    });
  }

  /** Keeps the saved progress near the end of the log while no event ends, so that no trim passes it. */
  private saveIfOutdated(): void {
    const { backlog, saves, reads } = this.parts;
    this.reader.passOtherLogs();
    // A node judges by the date of the first needed log whether the consumer is late.
    const hasReachedEvent = this.reader.awaitsDue && backlog.nextToSave > saves.savedNext;
    if (hasReachedEvent || reads.isOutdated(saves.savedNext)) saves.progressChanged();
  }

  private guarded(work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.fail(thrown);
    }
  }
}
