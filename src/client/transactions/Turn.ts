import { CLIENT_TURN_ROUND_TRIPS } from '../clientLimits';
import type { LogEntry } from '../../shared/contract';
import { NOTHING, onTimeout } from '../waits';
import type { KeyTurns, Waiter } from './KeyTurns';
import { pairAfter, type PairRead } from './Read';

/** An attempt waits for its turn for at most this fraction of its time. The rest is for its own work. */
const CLIENT_TURN_SHARE_OF_DEADLINE = 0.1;

/** The transaction that takes a turn. Its times are monotonic ms. */
export interface TurnTaker {
  readonly calledAt: number;
  readonly endsAt: number;
  readonly isRetry: boolean;
}

/**
 * One attempt's turn on a contended key, from its wait until its commit. The wait never fails: if the turn
 * does not come in time, the attempt goes on without it.
 */
export class Turn implements Waiter {
  readonly isRetry: boolean;
  /** Resolves when the attempt may read. It has the pair of the last commit, if that can replace the read. */
  readonly begun: Promise<PairRead | null>;
  /** How long {@link begun} took. Only this class sets it. */
  waitedMs = 0;
  wake = NOTHING;
  /** When the commit was sent, monotonic ms. */
  private commitSentAt = 0;
  private cancelTimer = NOTHING;

  constructor(
    readonly key: string,
    private readonly turns: KeyTurns,
    taker: TurnTaker,
  ) {
    this.isRetry = taker.isRetry;
    this.begun = this.begin(taker);
  }

  private get isHeld(): boolean {
    return this.turns.holder === this;
  }

  /** Gets the key's pair in this turn: from the last commit, or else by `send`. */
  async pair(send: () => Promise<PairRead>): Promise<PairRead> {
    const last = await this.begun;
    if (last === null) return await this.read(send);
    this.limitFunction();
    return last;
  }

  /** Reads the key from a node in this turn. */
  async read<Result>(send: () => Promise<Result>): Promise<Result> {
    await this.begun;
    const sentAt = performance.now();
    const result = await send();
    if (this.isHeld) this.turns.wasRead(performance.now() - sentAt);
    this.limitFunction();
    return result;
  }

  /** The function has ended. The turn goes on only if its commit changes the key. */
  functionEnded(changedKeys: readonly string[]): void {
    if (!this.isHeld || !changedKeys.includes(this.key)) {
      this.end(1);
      return;
    }
    this.cancelTimer();
    this.commitSentAt = performance.now();
    this.turns.committing();
  }

  committed(logs: readonly LogEntry[], identity: string | undefined): void {
    if (this.isHeld)
      this.turns.committed(pairAfter(this.key, logs, identity), performance.now() - this.commitSentAt);
  }

  /** Ends the wait or the turn. It may be called again. */
  end(wastedRoundTrips = 0): void {
    this.cancelTimer();
    this.turns.leave(this, wastedRoundTrips);
  }

  private async begin({ calledAt, endsAt }: TurnTaker): Promise<PairRead | null> {
    const { turns } = this;
    const askedAt = performance.now();
    const waitMs = CLIENT_TURN_SHARE_OF_DEADLINE * (endsAt - askedAt);
    turns.join(this);
    if (!this.isHeld) await this.sleep(waitMs);
    if (!this.isHeld) this.end();
    const last = this.isHeld ? turns.lastPair(calledAt, askedAt) : null;
    const gapMs = last && turns.gapMs;
    if (gapMs !== null) await this.sleep(Math.min(gapMs, askedAt + waitMs - performance.now()));
    this.waitedMs = performance.now() - askedAt;
    return gapMs === null ? last : null;
  }

  /** Resolves at {@link wake}, or after this time. It skips a time that is too short for a timer. */
  private async sleep(ms: number): Promise<void> {
    if (ms < 1) return;
    await new Promise<void>((resolve) => {
      this.wake = resolve;
      this.cancelTimer = onTimeout(Math.floor(ms), resolve);
    });
    this.cancelTimer();
  }

  private limitFunction(): void {
    if (this.isHeld) this.cancelTimer = onTimeout(this.turns.turnMs, () => this.end(CLIENT_TURN_ROUND_TRIPS));
  }
}
