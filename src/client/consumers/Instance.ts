import { formatWorker } from '../../shared/consumers/workerPairs';
import { randomSession } from '../arguments/sessions';
import { CLIENT_LOCK_GRACE_MS } from '../clientLimits';
import type { HeldLock } from '../locks/HeldLock';
import { fromOs, runtime } from '../transports/Transport';
import { ENDED, NOTHING, onAbort, onTimeout, wait, type Cancel } from '../waits';
import { Batches } from './Batches';
import { callsLate, explainForbidden, explainLoss, isRetryable } from './consumerErrors';
import { BLOCK_SHARE_MAX, RESTART_PAUSE_MS, STOP_OVERRUN_MS } from './consumerLimits';
import { ConsumerStart } from './ConsumerStart';
import { GenerationEnded } from './ControlPair';
import { ProcessCalls } from './ProcessCalls';
import { reportOf } from './reports';
import type { Settings } from './settings';
import { Worker, type InstanceParts } from './Worker';

/**
 * One call of `consume`. It is a worker whenever it has its pair, until it is stopped or a person is needed.
 */
export class Instance {
  /** Resolves when the instance has ended, also after a failure. */
  readonly ended: Promise<void>;
  private failure: { readonly thrown: unknown } | null = null;
  private work: Worker | null = null;
  /** The error that has ended the last work. */
  private workError: unknown;
  private readonly stopping = new AbortController();
  private readonly parts: InstanceParts;
  /** The last pair, if no event can have caused its end. */
  private outlived: HeldLock | null = null;
  /** The listeners, and the timers of stops; null when the instance has ended. */
  private cancels: Cancel[] | null;
  private end = NOTHING;

  constructor(readonly settings: Settings) {
    const { handler, ttlMs } = settings;
    const stopping = this.stopping.signal;
    const report = reportOf(settings);
    const process = ProcessCalls.join(ttlMs);
    const batches =
      'handle' in handler
        ? null
        : new Batches({ settings, report, blocks: process.blocks }, handler.handleBatch);
    this.parts = {
      settings,
      report,
      stopping,
      process,
      batches,
      start: new ConsumerStart(settings, stopping),
    };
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
        process.leave(ttlMs);
        this.stopping.abort(ENDED);
      });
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
    const { settings, report, start } = this.parts;
    const { log, keys, ttlMs, shared } = settings;
    const { signal } = this.stopping;
    const put = {
      key: keys.worker + randomSession(),
      value: formatWorker({ instance: processName(), shared }),
      ttlMs,
    };
    const onError = (error: unknown): void => report(explainLoss(settings, error, this.blockedMs));
    while (!signal.aborted)
      try {
        await start.check();
        const options = { ttlMs, signal, graceMs: Infinity, onError };
        await log.locks.keepHolding(put, options, (ending, lock) => this.workUnder(lock, ending));
        return;
      } catch (thrown) {
        // A reset is no trouble. And no pause follows it: without a pair, the consumer could be removed.
        if (thrown instanceof GenerationEnded) continue;
        if (this.isStopped) {
          // The stop has begun during the release of the lock. The failed work's events may be repeated.
          if (thrown === this.workError) onError(thrown);
          return;
        }
        if (!isRetryable(thrown)) throw thrown;
        onError(thrown);
        await wait(RESTART_PAUSE_MS, signal);
      }
  }

  /** @param ending aborts when the lock is lost, at a stop, and when the client begins to close */
  private async workUnder(lock: HeldLock, ending: AbortSignal): Promise<void> {
    const unlisten = onAbort(ending, () => {
      if (lock.end === null) this.closed();
    });
    const { outlived } = this;
    this.work = new Worker(
      this.parts,
      lock,
      outlived?.identity === lock.identity ? outlived.index : undefined,
    );
    try {
      await this.work.run();
    } catch (thrown) {
      this.workError = thrown;
      throw thrown;
    } finally {
      unlisten();
      this.work = null;
      const isBlocked = this.blockedMs > 0;
      this.outlived = isBlocked ? null : lock;
      if (isBlocked) this.parts.batches?.blocked();
    }
  }

  /** The length of a recent block of the event loop that may have cost a pair, ms; 0 if there was none. */
  private get blockedMs(): number {
    const { ttlMs } = this.settings;
    const ms = this.parts.process.blocks.longestSince(performance.now() - ttlMs);
    return ms > BLOCK_SHARE_MAX * ttlMs ? Math.round(ms) : 0;
  }
}

/** `host:pid`, for operators. A browser or a sandbox reveals neither. */
function processName(): string {
  return `${fromOs((os) => os.hostname()) ?? 'unknown'}:${runtime().pid ?? 0}`;
}
