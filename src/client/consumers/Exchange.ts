import type { WorkAnswer, WorkRequest } from '../../shared/consumers/work';
import { RequestError } from '../../shared/requestErrors';
import { CLIENT_GATHER_STEPS } from '../clientLimits';
import { onAbort, onTimeout, wait, type Cancel } from '../waits';
import type { Calls, CallsParts, Wanted } from './Calls';
import { errorOf, explainOldNodes, isWorthWaiting } from './consumerErrors';
import { GATHER_RESULTS_MS, POLL_MS, RESTART_PAUSE_MS } from './consumerLimits';
import { failedEventOf } from './reports';
import { UnsavedResults } from './UnsavedResults';
import { sendWork } from './workRequests';

/** The request whose answer counts. */
interface Sent {
  readonly request: WorkRequest;
  /** Whether a later request may replace it, since its answer can take long. */
  mayBeReplaced: boolean;
}

interface ExchangeParts extends CallsParts {
  /** The fields that only the first requests have. */
  readonly first: Pick<WorkRequest, 'from' | 'outlived'>;
  /** Ends the requests. */
  readonly givingUp: AbortSignal;
  /** Called when a leader has opened the consumer for this worker. */
  readonly onOpen: () => void;
}

/**
 * Sends one worker's results to the leader, and fetches its events. Each request says all that the worker
 * has. Only the answer to the latest request counts, so a late or lost one gives no event to two workers.
 */
export class Exchange {
  private sent: Sent | null = null;
  private number = 0;
  /** The leader's epoch, and the last one in which this worker has reported. */
  private epoch = 0;
  private reportedIn = 0;
  private heard: number | undefined;
  private readonly unsaved = new UnsavedResults();
  /**
   * Whether the last answer had fewer events than were wanted, so that the next request should wait for some.
   */
  private wasShort = true;
  private stopped: PromiseWithResolvers<void> | null = null;
  private isEnded = false;
  private isUpdateDue = false;
  private cancelTimer: Cancel | null = null;

  constructor(
    private readonly parts: ExchangeParts,
    private readonly calls: Calls,
  ) {
    calls.onChange = () => void this.updateSoon();
    onAbort(parts.givingUp, () => this.stopped?.reject(parts.givingUp.reason));
    this.update();
  }

  /**
   * Sends the last results, and resolves when they are saved.
   *
   * @throws RequestError; the reason of `givingUp`
   */
  async stop(): Promise<void> {
    try {
      this.parts.givingUp.throwIfAborted();
      // No leader gives events to a worker that does not know its epoch.
      if (this.epoch === 0) return;
      this.stopped = Promise.withResolvers();
      this.update();
      await this.stopped.promise;
    } finally {
      this.isEnded = true;
      this.cancelTimer?.();
    }
  }

  /**
   * Calls that end together share a request. Their next events then begin together too, and share a commit.
   */
  private async updateSoon(): Promise<void> {
    if (this.isUpdateDue) return;
    this.isUpdateDue = true;
    await Promise.resolve();
    this.isUpdateDue = false;
    this.update();
  }

  /** Sends a request if one is due. @param hasWaited whether results have had their time to gather */
  private update(hasWaited = false): void {
    const { sent } = this;
    if (this.isEnded || sent?.mayBeReplaced === false) return;
    if (this.parts.signal.aborted && this.stopped === null) return;
    const { wanted } = this.calls;
    if (sent !== null && !this.isOutdated(sent.request, wanted)) return;
    if (hasWaited || this.isUrgent(wanted)) void this.send(this.requestOf(wanted));
    else
      this.cancelTimer ??= onTimeout(GATHER_RESULTS_MS, () => {
        this.cancelTimer = null;
        this.update(true);
      });
  }

  private isOutdated(request: WorkRequest, { limit, alone }: Wanted): boolean {
    if (this.calls.held.hasNews || (this.stopped !== null && !request.stop)) return true;
    return alone !== (request.alone ?? alone) || (limit > 0 && request.limit === 0);
  }

  private isUrgent({ limit, ahead, alone }: Wanted): boolean {
    const { held, fetchAhead } = this.calls;
    if (this.stopped !== null || this.mustReport || held.hasEndings || held.size === 0) return true;
    return alone === 'now' || limit > 0 || (ahead > 0 && 2 * ahead >= fetchAhead.events);
  }

  private counts(sent: Sent): boolean {
    return this.sent === sent && !this.isEnded;
  }

  private get mustReport(): boolean {
    return this.epoch !== this.reportedIn;
  }

  private requestOf(wanted: Wanted): WorkRequest {
    const { settings, lock, control, batches, first } = this.parts;
    const { name, keyPrefix, order, minAgeMs, retryMs, maxAttempts, concurrency } = settings;
    const { held, isContended } = this.calls;
    const { epoch, mustReport } = this;
    const stop = this.stopped !== null;
    // Running calls would keep replacing a request that waits. And only a success can be sent twice.
    const isQuiet =
      held.size === 0 || (!held.hasNews && (this.wasShort || wanted.limit + wanted.ahead === 0));
    const waits = isQuiet && !stop && !mustReport && !held.hasEndings;
    const news = held.takeNews();
    const number = ++this.number;
    const { index, identity } = lock;
    this.unsaved.add(number, news);
    this.calls.isContended = false;
    return {
      ...{
        name,
        keyPrefix,
        order,
        minAgeMs,
        retryMs,
        maxAttempts,
        concurrency: order === 'log' ? 1 : concurrency,
      },
      ...(this.reportedIn === 0 && first),
      worker: {
        id: lock.key.slice(settings.keys.worker.length),
        index,
        identity,
        generation: control.generation,
        epoch,
        number,
        heard: this.heard,
      },
      done: this.sent === null ? news.done : [...this.sent.request.done, ...news.done],
      results: news.results,
      running: held.indexes,
      unsaved: mustReport ? this.unsaved.format(control.hashOf) : undefined,
      finishedBefore: batches?.finishedBefore,
      isContended: isContended || undefined,
      ...wanted,
      waitMs: waits ? Math.min(POLL_MS, Math.floor(settings.log.calls.requests.idle / 2)) : 0,
      stop,
    };
  }

  private async send(request: WorkRequest): Promise<void> {
    const sent = (this.sent = { request, mayBeReplaced: request.waitMs > 0 });
    this.cancelTimer?.();
    this.cancelTimer = null;
    try {
      const answer = await this.answerTo(sent);
      if (answer === null) return;
      sent.mayBeReplaced = false;
      await this.take(request, answer);
      // A quick call ends meanwhile. Its result then needs no second request.
      for (let step = 0; step < CLIENT_GATHER_STEPS; step++) await Promise.resolve();
      this.sent = null;
    } catch (thrown) {
      if (this.sent !== sent) return;
      // The next request, if there is one, repeats its successes.
      sent.mayBeReplaced = true;
      if (thrown instanceof RequestError && thrown.code === 'LOCK_LOST') this.parts.lock.changed();
      else if (request.stop) this.stopped?.reject(thrown);
      else this.parts.fail(thrown);
    }
    this.update();
  }

  /** Repeats a request while the cluster cannot serve it. Returns null if a later one has replaced it. */
  private async answerTo(sent: Sent): Promise<WorkAnswer | null> {
    const { settings, report, givingUp } = this.parts;
    for (let lastCode = ''; this.counts(sent);)
      try {
        const sentAt = performance.now();
        const answer = await sendWork(settings, sent.request, givingUp);
        this.calls.fetchAhead.answered(performance.now() - sentAt);
        if (this.counts(sent)) return answer;
      } catch (thrown) {
        if (this.sent !== sent || sent.request.stop || !isWorthWaiting(thrown)) throw thrown;
        if (thrown.code !== lastCode) report(explainOldNodes(settings, thrown));
        lastCode = thrown.code;
        sent.mayBeReplaced = this.stopped !== null || sent.mayBeReplaced;
        this.update();
        await wait(RESTART_PAUSE_MS, givingUp);
      }
    return null;
  }

  private async take(request: WorkRequest, answer: WorkAnswer): Promise<void> {
    const { control, batches, signal, onOpen } = this.parts;
    const { epoch, generation } = answer.worker;
    if (control.generation === '' && generation !== '') {
      control.begin(generation);
      onOpen();
    }
    if (epoch === request.worker.epoch) this.reportedIn = epoch;
    this.epoch = epoch;
    this.heard = answer.worker.heard;
    this.unsaved.savedTo(answer.savedTo);
    this.wasShort = answer.events.length < request.limit + request.ahead || answer.events.length === 0;
    for (const notice of answer.notices) void this.tell(notice);
    if (request.stop && !this.mustReport) {
      this.isEnded = true;
      this.stopped?.resolve();
    }
    if (signal.aborted) return;
    if (answer.control > control.index) await control.read({ signal });
    // Otherwise this worker may have finished a batch since.
    if (batches !== null && request.running.length === 0 && answer.events.length > 0)
      batches.finishedBefore = answer.finishedBefore;
    this.calls.take(answer);
  }

  private async tell(notice: WorkAnswer['notices'][number]): Promise<void> {
    const { settings, report, givingUp: signal } = this.parts;
    const { index, attempts = 1 } = notice;
    const entry =
      index === undefined
        ? null
        : await settings.source.calls.readLog(index, { signal }, true).catch(() => null);
    report(
      errorOf(notice),
      entry === null || entry.erased === true
        ? undefined
        : failedEventOf(entry, attempts, attempts >= (settings.maxAttempts ?? Infinity)),
    );
  }
}
