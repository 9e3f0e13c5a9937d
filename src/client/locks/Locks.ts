import { atCaller } from '../atCaller';
import type { ClientCalls } from '../calls/ClientCalls';
import { TransactionRefusedError } from '../../shared/requestErrors';
import type { HoldOptions, KeepHoldingOptions } from '../pairContract';
import type { GetQueue } from '../pairs/GetQueue';
import { TransactionSize } from '../transactions/TransactionSize';
import { onAbort } from '../waits';
import { HeldLock, type LockPut, type LoopWork } from './HeldLock';
import { Hold } from './Hold';
import { HoldingLoop } from './HoldingLoop';
import { HoldQueue } from './HoldQueue';
import { LockWrites, type Claim } from './LockWrites';
import type { Moment } from './Moment';
import { Renewals } from './Renewals';
import { warnOfNoTtl, type BlockingPair } from './takenLocks';

/**
 * When one client takes a lock again and again, one in this many calls of `hold` reads the key before its
 * put. The delay gives waiters of other clients a chance.
 */
const CLIENT_LOCK_TURNS_MAX = 4;

/**
 * How many of its latest lost locks a client remembers, so that it can take them again at once. For an older
 * one it must wait until the pair has expired.
 */
const CLIENT_LOST_LOCKS_MAX = 16_384;

/**
 * The locks of one client. Its calls of `hold` for the same key take turns. A turn lasts from the call's
 * first request to the end of the lock.
 */
export class Locks {
  /** The queue of each key that a `hold` is using. Idle queues are removed. */
  private readonly queues = new Map<string, HoldQueue>();
  /** The locks that are renewed, or are being released. Each has a promise for its end. */
  private readonly locks = new Map<string, { readonly lock: HeldLock; readonly ended: Promise<void> }>();
  /**
   * For each key, the condition with which its next `hold` can put without a read. It has the index of a lost
   * lock's put, or of the delete that released a lock. The oldest condition is first.
   */
  private readonly claims = new Map<string, Claim>();
  /** A promise for each `hold`, which resolves at the end of its turn. */
  private readonly running = new Set<Promise<void>>();
  /** The running calls of `keepHolding`. */
  private readonly loops = new Set<HoldingLoop>();
  private areLoopsStopped = false;
  private readonly renewals: Renewals;
  private writes: LockWrites | null = null;
  /** A client warns of only one pair without a TTL, since a program may lock any number of keys. */
  private hasWarned = false;

  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
  ) {
    this.renewals = new Renewals(calls.requests);
    calls.releaseLocks = () => this.afterLoops(() => this.close());
  }

  /**
   * Implements {@link Pairs.hold}. An aborted call rejects at once, but the next `hold` of the key waits
   * until the aborted call's put in flight is undone.
   */
  hold(put: LockPut, options: HoldOptions): Promise<HeldLock> {
    return new Promise((resolve, reject) => {
      const { calls, gets } = this;
      new TransactionSize().addWrite(put);
      options.signal?.throwIfAborted();
      const writes = (this.writes ??= new LockWrites(calls));
      const renewing = this.renewing.bind(this, writes, put);
      const waitsFor = this.waitsFor.bind(this, put.key);
      const hold = new Hold({ calls, gets, writes, renewing, waitsFor }, put, options);
      const refuse: (reason: unknown) => void = reject;
      onAbort(hold.signal, () => refuse(hold.signal.reason));
      const run = this.inTurn(put.key, hold, resolve)
        .catch(refuse)
        .finally(() => {
          hold.end();
          this.running.delete(run);
        });
      this.running.add(run);
    });
  }

  /** Implements `keepHolding`. Like `follow`, it fails when the embedded node of `node.log` has failed. */
  async keepHolding(put: LockPut, options: KeepHoldingOptions, work: LoopWork): Promise<void> {
    if (this.areLoopsStopped) return;
    const hold = (signal: AbortSignal): Promise<HeldLock> =>
      this.hold(put, { ttlMs: put.ttlMs, signal }).catch((thrown: unknown) => {
        throw atCaller(thrown, signal, put.key);
      });
    const loop = new HoldingLoop(hold, work, options);
    this.loops.add(loop);
    await this.calls
      .linked(loop.stop, options.signal, () => loop.run())
      .finally(() => this.loops.delete(loop));
    this.calls.throwIfFailed(loop.stop.signal);
  }

  /**
   * Stops each `keepHolding`, and calls `next` when their work has ended. Without any it calls `next`
   * synchronously, so that a call right after `close()` is refused.
   */
  afterLoops(next: () => Promise<void>): Promise<void> {
    this.areLoopsStopped = true;
    const loops = [...this.loops];
    for (const { stop } of loops) stop.abort();
    return loops.length === 0 ? next() : Promise.all(loops.map(({ workEnded }) => workEnded)).then(next);
  }

  private async inTurn(key: string, hold: Hold, give: (lock: HeldLock) => void): Promise<void> {
    const queue = this.queues.get(key) ?? new HoldQueue(1);
    this.queues.set(key, queue);
    await queue.enter(hold);
    try {
      for (let isGiven = false; !isGiven;) {
        const lock = await hold.take(this.claims.get(key));
        const ended = this.locks.get(key)?.ended;
        if (hold.signal.aborted) void lock.release();
        lock.begin();
        isGiven = lock.end === null;
        if (isGiven) {
          hold.end();
          queue.took(lock);
          give(lock);
        }
        await ended;
      }
    } finally {
      queue.end();
      if (queue.isIdle) this.forget(key);
      // Force a read now and then. A put without a read nearly always beats the waiters of other clients.
      else if (++queue.ended % CLIENT_LOCK_TURNS_MAX === 0) this.forgetRelease(key);
    }
  }

  private waitsFor(key: string, pair: BlockingPair): void {
    this.queues.get(key)?.blockedBy(pair);
    if (pair.ttlMs !== undefined || this.hasWarned) return;
    this.hasWarned = true;
    warnOfNoTtl(key);
  }

  private forget(key: string): void {
    this.queues.delete(key);
    // Another client may soon take a released lock, so the condition that was saved at the release is
    // dropped.
    this.forgetRelease(key);
  }

  private forgetRelease(key: string): void {
    if ('ifNoLogAfter' in (this.claims.get(key)?.condition ?? {})) this.claims.delete(key);
  }

  private renewing(
    writes: LockWrites,
    put: LockPut,
    index: number,
    identity: string,
    sent: Moment,
  ): HeldLock {
    const { key } = put;
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    const lock: HeldLock = new HeldLock(put, index, identity, sent, async () => {
      this.renewals.remove(lock);
      if (lock.end === 'late') this.remember(lock);
      if (lock.end === 'released') await this.delete(writes, lock);
      this.locks.delete(key);
      resolve();
    });
    this.claims.delete(key);
    this.locks.set(key, { lock, ended });
    this.renewals.add(lock);
    return lock;
  }

  private async delete(writes: LockWrites, lock: HeldLock): Promise<void> {
    const { key, identity } = lock;
    try {
      this.remember({ condition: { key, ifNoLogAfter: await writes.delete(lock) }, identity });
    } catch (thrown) {
      // The delete has failed, so the pair may exist until it expires. The next `hold` may replace it at
      // once.
      if (!(thrown instanceof TransactionRefusedError)) this.remember(lock);
    }
  }

  private remember({ condition, identity }: Claim): void {
    const { claims } = this;
    claims.set(condition.key, { condition, identity });
    const [oldest = ''] = claims.keys();
    if (claims.size > CLIENT_LOST_LOCKS_MAX) claims.delete(oldest);
  }

  private async close(): Promise<void> {
    this.writes?.close();
    for (const { lock } of this.locks.values()) void lock.release();
    await Promise.all(this.running);
  }
}
