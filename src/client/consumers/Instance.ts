import { CLIENT_LOCK_GRACE_MS } from '../clientLimits';
import type { HeldLock } from '../locks/HeldLock';
import { fromOs, runtime } from '../transports/Transport';
import { ENDED, NOTHING, onAbort, onTimeout, wait, type Cancel } from '../waits';
import type { Backlog } from './Backlog';
import { callsLate, explainForbidden, explainLoss, isRetryable } from './consumerErrors';
import { RESTART_PAUSE_MS, STOP_OVERRUN_MS } from './consumerLimits';
import { ConsumerStart } from './ConsumerStart';
import { GenerationEnded } from './ConsumerStore';
import { ConsumerWork } from './ConsumerWork';
import { DueTimes } from './DueTimes';
import { OwnLocks } from './OwnLocks';
import { formatRecord, ASKS_FOR_LEVEL } from '../../shared/consumers/records';
import { reportOf, type Report } from './reports';
import type { Settings } from './settings';

/** One call of `consume`. It works whenever it has the lock, until it is stopped or a person is needed. */
export class Instance {
  /** Resolves when the instance has ended, also after a failure. */
  readonly ended: Promise<void>;
  private failure: { readonly thrown: unknown } | null = null;
  private work: ConsumerWork | null = null;
  /** The error that has ended the last work. */
  private workError: unknown;
  private readonly stopping = new AbortController();
  private readonly ownLocks = new OwnLocks();
  private readonly report: Report;
  private readonly start: ConsumerStart;
  private readonly dueTimes: DueTimes;
  /** The listeners, and the timers of stops; null when the instance has ended. */
  private cancels: Cancel[] | null;
  private end = NOTHING;

  constructor(readonly settings: Settings) {
    this.report = reportOf(settings);
    this.start = new ConsumerStart(settings, this.stopping.signal);
    this.dueTimes = new DueTimes(settings);
    const closing = new AbortController();
    const clients = [settings.log.calls, settings.source.calls];
    this.cancels = clients.map((calls) => calls.link(closing, undefined));
    onAbort(closing.signal, () => this.closed());
    this.ended = new Promise<void>((resolve, reject) => {
      this.end = resolve;
      this.run().then(resolve, reject);
    })
      .then(() => clients.forEach((calls) => calls.throwIfFailed(closing.signal)))
      .catch((thrown: unknown) => void (this.failure = { thrown: explainForbidden(settings, thrown) }))
      .then(() => {
        for (const cancel of this.cancels ?? []) cancel();
        this.cancels = null;
        this.stopping.abort(ENDED);
      });
  }

  /** The progress with all unsaved results; null unless this instance works. */
  get backlog(): Backlog | null {
    return this.work?.backlog ?? null;
  }

  /** @throws the error that has ended the instance */
  throwIfFailed(): void {
    if (this.failure !== null) throw this.failure.thrown;
  }

  /** Starts no more calls, and aborts those that still run after this time. The earliest deadline counts. */
  stop(ms = CLIENT_LOCK_GRACE_MS): void {
    this.cancels?.push(
      onTimeout(ms, () => this.work?.cutShort(callsLate(this.settings, ms))),
      onTimeout(ms + STOP_OVERRUN_MS, this.end),
    );
    this.stopping.abort(ENDED);
  }

  private get isStopped(): boolean {
    return this.stopping.signal.aborted;
  }

  /** A client that is closed stops the instance, but does not shorten the deadline of an earlier stop. */
  private closed(): void {
    if (!this.isStopped) this.stop();
  }

  private async run(): Promise<void> {
    const { settings, report } = this;
    const { log, keys, ttlMs } = settings;
    const { signal } = this.stopping;
    const put = {
      key: keys.lock,
      value: formatRecord({ ...ASKS_FOR_LEVEL, instance: processName() }),
      ttlMs,
    };
    const onError = (error: unknown): void => report(explainLoss(settings, error));
    while (!signal.aborted)
      try {
        await this.start.check();
        const options = { ttlMs, signal, graceMs: Infinity, onError };
        await log.locks.keepHolding(put, options, (ending, lock) => this.workUnder(lock, ending));
        return;
      } catch (thrown) {
        if (this.isStopped) {
          // The stop has begun during the release of the lock. The failed work's events may be repeated.
          if (thrown === this.workError) onError(thrown);
          return;
        }
        if (!isRetryable(thrown)) throw thrown;
        onError(thrown);
        // Without a lock, a consumer that was just reset would look stopped, and could be removed.
        if (!(thrown instanceof GenerationEnded)) await wait(RESTART_PAUSE_MS, signal);
      }
  }

  /** @param ending aborts when the lock is lost, at a stop, and when the client begins to close */
  private async workUnder(lock: HeldLock, ending: AbortSignal): Promise<void> {
    const { settings, report, start, ownLocks, dueTimes } = this;
    const unlisten = onAbort(ending, () => {
      if (lock.end === null) this.closed();
    });
    const stopping = this.stopping.signal;
    dueTimes.begin(lock);
    this.work = new ConsumerWork({ settings, report, start, ownLocks, dueTimes, stopping }, lock);
    try {
      await this.work.run();
    } catch (thrown) {
      this.workError = thrown;
      throw thrown;
    } finally {
      unlisten();
      this.work = null;
    }
  }
}

/** `host:pid`, for operators. A browser or a sandbox reveals neither. */
function processName(): string {
  return `${fromOs((os) => os.hostname()) ?? 'unknown'}:${runtime().pid ?? 0}`;
}
