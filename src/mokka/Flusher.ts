import { KEY_STEPS_A_TURN } from '../limits/reads';
import type { Clock, FlushRequests } from './context';
import { FlushTurn, type EarlyTicks } from './FlushTurn';
import type { GroupCommit } from './GroupCommit';
import type { LeaderAnswers } from './pushes/LeaderAnswers';
import type { PushIntake } from './pushes/PushIntake';
import type { LogApi } from './pushes/LogApi';
import type { ReplicatedLog } from './replication/ReplicatedLog';
import type { ReaderReports } from './requests/ReaderReports';
import type { RequestGate } from './requests/RequestGate';

export interface FlusherParts {
  readonly log: ReplicatedLog;
  readonly logApi: LogApi;
  readonly intake: PushIntake;
  readonly leaderAnswers: LeaderAnswers;
  readonly readerReports: ReaderReports;
  readonly gate: RequestGate;
  /** Calls {@link Flusher.flushOrWait} in the next turn of the event loop. */
  readonly flushes: FlushRequests;
  readonly groupCommit: GroupCommit;
  readonly earlyTicks: EarlyTicks;
  readonly clock: Clock;
  /**
   * Runs work through `SafeElection.step`: an exception stops the node, and otherwise
   * {@link Flusher.afterStep} follows.
   */
  readonly step: (work: () => void) => void;
  readonly isStopped: () => boolean;
  readonly wakeTicks: () => void;
}

/**
 * Batches the work that is faster for many pushes at once: forwarding them, proposing them, and sending and
 * writing their entries. A step of a node, such as the handling of a packet or a tick, leaves that work
 * undone. One flush does it for all steps since the last flush.
 */
export class Flusher {
  /** The search of the log for old pushes has turns of its own. Other pushes continue meanwhile. */
  private readonly searches = new FlushTurn(() =>
    this.parts.step(() => this.parts.logApi.search(KEY_STEPS_A_TURN)),
  );
  private readonly rebuilds = new FlushTurn(() => this.parts.step(() => this.parts.log.rebuild()));

  constructor(private readonly parts: FlusherParts) {}

  /**
   * Schedules the flush, searches and rebuilding that are due after the node has handled a packet, tick or
   * callback.
   */
  afterStep(): void {
    const { gate, flushes, logApi, log } = this.parts;
    // Before `connect`, EarlyTicks check the deadlines of waiting requests.
    if (!gate.isOpen) return;
    // Both conditions must be exact. If one stayed true after a flush that did nothing, the node would flush
    // for ever.
    if (this.hasUrgentWork || this.hasOwnProposals) flushes.schedule();
    if (logApi.isSearching) this.searches.schedule();
    if (log.isRebuilding) this.rebuilds.schedule();
  }

  /**
   * Flushes, unless a group commit waits for more pushes. A wait does not run {@link afterStep}, so it
   * schedules no further flush.
   */
  flushOrWait(): void {
    const { isStopped, groupCommit, logApi } = this.parts;
    if (!isStopped() && this.hasOwnProposals && !this.hasUrgentWork) {
      groupCommit.flushOrWait(logApi.unsentCount, this.flushNow);
    } else {
      groupCommit.endWait();
      this.flushNow();
    }
  }

  readonly flushNow = (): void => this.parts.step(this.flush);

  /**
   * Whether a flush has other work than the pushes of this leader's own users. Such work does not wait for a
   * group commit.
   */
  private get hasUrgentWork(): boolean {
    const { log, leaderAnswers, logApi, intake } = this.parts;
    if (log.needsFlush || leaderAnswers.hasAnswers || logApi.hasWork) return true;
    return intake.holdsForwarded && log.hasCapacity;
  }

  private get hasOwnProposals(): boolean {
    return this.parts.logApi.hasUnsent && this.parts.log.hasCapacity;
  }

  /**
   * A follower forwards new pushes to the leader. The leader proposes the waiting pushes, sends their entries
   * to the followers, and writes them to disk.
   */
  private readonly flush = (): void => {
    const { gate, earlyTicks, log, leaderAnswers, logApi, intake, readerReports, clock } = this.parts;
    if (gate.isNotYetOpen) {
      earlyTicks.schedule();
      return;
    }
    // Answers leave before the next entries are saved, which takes some time.
    leaderAnswers.send();
    logApi.findCommitted();
    const now = clock.now();
    log.expirePairs(now);
    log.leading?.checks.lastLogs.beginFlush();
    intake.step(now);
    logApi.forward();
    readerReports.matchStaged();
    if (log.needsFlush) log.flush(clock.now());
    leaderAnswers.send();
    this.parts.wakeTicks();
  };
}
