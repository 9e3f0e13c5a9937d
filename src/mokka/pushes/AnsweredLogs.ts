import { WaitList } from '../../collections/WaitList';
import type { Clock } from '../context';
import type { ReadableLog } from '../log/LocalLog';

/**
 * How long, in ms, `info` and `status` wait until this node holds the logs that it has acknowledged. That is
 * many heartbeats, and less than a person's patience. Afterwards a node that lags reports by how much.
 */
export const OWN_LOG_MS_MAX = 1_000;

interface Waiting {
  readonly logNumber: number;
  readonly deadlineAt: number;
  readonly resolve: () => void;
}

/**
 * Tracks the logs that this node has acknowledged to its users. A follower that lags passes on the leader's
 * answers, so its own Raft log may still lack some of these logs. A user who has an answer must find the
 * acknowledged log in the node's `info` and `status` from then on. So those two commands wait until the node
 * has it.
 */
export class AnsweredLogs {
  private lastLogNumber = 0;
  private readonly waiting = new WaitList<Waiting>();

  constructor(
    private readonly log: Pick<ReadableLog, 'committedLogNumber'>,
    private readonly clock: Clock,
  ) {}

  /** A log with this number was acknowledged. */
  answered(logNumber: number): void {
    this.lastLogNumber = Math.max(this.lastLogNumber, logNumber);
  }

  /** The number of the last acknowledged log, if the node's own Raft log lacks it; else null. */
  get lacking(): number | null {
    return this.lastLogNumber > this.log.committedLogNumber ? this.lastLogNumber : null;
  }

  /**
   * Resolves when the node's own Raft log has all logs that were acknowledged before the call, but after
   * OWN_LOG_MS_MAX at the latest.
   */
  held(): Promise<void> {
    const logNumber = this.lacking;
    if (logNumber === null) return Promise.resolve();
    return new Promise((resolve) => {
      this.waiting.add({ logNumber, deadlineAt: this.clock.now() + OWN_LOG_MS_MAX, resolve });
    });
  }

  /** This node's commitIndex rose. */
  committed(): void {
    if (this.waiting.length > 0) this.tick(this.clock.now());
  }

  /** Called every few ms. */
  tick(now: number): void {
    if (this.waiting.length === 0) return;
    const { committedLogNumber } = this.log;
    const ended = this.waiting.take(
      ({ logNumber, deadlineAt }) => logNumber <= committedLogNumber || now >= deadlineAt,
    );
    for (const { resolve } of ended) resolve();
  }

  /** Ends all waits, because the node stops. */
  close(): void {
    this.tick(Infinity);
  }
}
