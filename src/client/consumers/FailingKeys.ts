import type { LogEntry } from '../../shared/contract';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import { endedLock } from './consumerErrors';
import { CRASH_PAUSE_MS_MIN } from './consumerLimits';
import type { EventReads } from './EventReads';
import type { OwnLocks } from './OwnLocks';
import { Probes } from './Probes';
import type { Recovery } from './Recovery';
import { describeError, type Report, describeForRecord } from './reports';
import { pauseMsAfter, Retries, spread } from './Retries';
import type { Saves } from './Saves';
import type { Settings } from './settings';

export interface FailingParts {
  readonly settings: Settings;
  readonly backlog: Backlog;
  readonly reads: EventReads;
  readonly saves: Saves;
  readonly recovery: Recovery;
  readonly ownLocks: OwnLocks;
  readonly report: Report;
}

/** A call, as the failures count it. */
interface Attempt {
  readonly number: number;
  readonly calledAt: number;
  /** Whether it was brought forward. It then repeats the last number, or handlers would give up early. */
  readonly isEarly: boolean;
}

/** Counts the attempts of events. It records and reports each failure, and plans the retry. */
export class FailingKeys {
  readonly retries: Retries;
  private readonly probes: Probes;

  /** @param onDue called when a timer has made a retry due */
  constructor(
    private readonly parts: FailingParts,
    onDue: () => void,
  ) {
    this.retries = new Retries(parts.settings.concurrency, onDue);
    this.probes = new Probes(parts, this.retries, onDue);
  }

  /** Counts the last crash as a failure of this key's event, at once. Resolves when that is reported. */
  async blame(key: BehindKey): Promise<void> {
    const { settings, backlog, reads, saves, recovery, ownLocks } = this.parts;
    const error = endedLock(settings, ownLocks.blockedMsOf(key.first));
    const attempts = Math.max(this.attemptsOf(key), recovery.blamedAttempt);
    backlog.failed(key, { attempts, error: describeError(error), endedLock: true });
    // The save comes first, because `onError` may end the process too.
    const [event] = await Promise.all([reads.eventAt(key.first), saves.first]);
    if (event !== null) this.report(error, event, attempts);
  }

  /** Takes a key that has failed under an earlier lock. A deploy may have mended it, so it seldom pauses. */
  inherit(key: BehindKey): void {
    const { recovery } = this.parts;
    const ms = this.inheritedPauseMs(key);
    if (ms > 0 && !recovery.runsAlone(key.first)) recovery.acquit(key.first);
    this.retries.add(key, {
      attempts: this.attemptsOf(key),
      callMs: 0,
      dueAt: ms > 0 ? performance.now() + ms : 0,
    });
  }

  /** The attempt that a call of the key's first event would be now. */
  attemptOf(key: BehindKey): Attempt {
    const calledAt = performance.now();
    const isEarly = calledAt < this.retries.dueAtOf(key);
    return { number: this.attemptsOf(key) + (isEarly ? 0 : 1), calledAt, isEarly };
  }

  /** Call it before the backlog learns that the event is done. */
  succeeded({ number, isEarly }: Attempt): void {
    if (number > 1 || isEarly) this.probes.succeeded(isEarly);
  }

  /** Ends the turn of a key whose call has failed, and begins its pause. */
  failed(key: BehindKey, event: LogEntry, attempt: Attempt, thrown: unknown): void {
    const { settings, backlog, saves } = this.parts;
    const { number: attempts, calledAt, isEarly } = attempt;
    const now = performance.now();
    const last = backlog.failures.get(key.first);
    const dueAt = isEarly ? this.retries.dueAtOf(key) : now + pauseMsAfter(attempts, settings.retryMs);
    const failure = { attempts, error: describeForRecord(thrown), failedAt: Date.now() };
    backlog.failed(key, isEarly ? (last ?? failure) : failure);
    if (last === undefined) saves.progressChanged();
    else saves.failuresChanged();
    this.retries.endTurn(key);
    this.retries.add(key, { attempts, callMs: now - calledAt, dueAt });
    this.probes.failed(key, calledAt);
    this.report(thrown, event, attempts);
  }

  close(): void {
    this.retries.close();
    this.probes.close();
  }

  private inheritedPauseMs(key: BehindKey): number {
    const { settings, backlog, recovery } = this.parts;
    if (recovery.wasBlamed(key.first)) return recovery.pausesFirst ? this.crashPauseMs(key) : 0;
    if (!recovery.keepsPauses || recovery.runsAlone(key.first)) return 0;
    const ms = pauseMsAfter(this.attemptsOf(key), settings.retryMs);
    return ms - Math.max(0, Date.now() - (backlog.failures.get(key.first)?.failedAt ?? 0));
  }

  /** Blamed events with equal pauses take turns. Otherwise a bad one could always end the process first. */
  private crashPauseMs(key: BehindKey): number {
    const { settings, recovery } = this.parts;
    const share = recovery.shareBefore(key.first);
    const ms = pauseMsAfter(this.attemptsOf(key), settings.retryMs, share);
    return Math.max(ms, spread(CRASH_PAUSE_MS_MIN, share));
  }

  private attemptsOf({ first }: BehindKey): number {
    return this.parts.backlog.failures.get(first)?.attempts ?? 0;
  }

  private report(error: unknown, entry: LogEntry, attempt: number): void {
    this.parts.report(error, { id: entry.hash, key: entry.log.key, index: entry.index, entry, attempt });
  }
}
