import { commitOf } from '../appends/Append';
import { AppendQueue } from '../appends/AppendQueue';
import type { LogContent, Stored } from '../appends/appendRequests';
import { AppendSender } from '../appends/AppendSender';
import { msOf } from '../arguments/checkArguments';
import { randomSession } from '../arguments/sessions';
import type { ClientCalls } from '../calls/ClientCalls';
import type { RequestError } from '../../shared/requestErrors';
import { CLIENT_LOCK_RETRY_SHARE } from '../clientLimits';
import type { Condition } from '../transactions/Read';
import type { TimeLimit } from '../WaitingCalls';
import { onAbort } from '../waits';
import type { HeldLock, LockPut } from './HeldLock';

const IF_ABSENT = { logs: undefined, ifLast: undefined, ifKeyLast: undefined, ifIndex: 0 };

/**
 * The condition on which a lock's key may be written, and the cluster that the condition's index was read
 * from.
 */
export interface Claim {
  readonly condition: Condition;
  readonly identity: string;
  /**
   * A recent `since` for the write, which saves the request that fetches one. A put with `ifIndex: 0` must
   * have it.
   */
  readonly since?: string | undefined;
}

/**
 * Puts and deletes the pairs of a client's locks. A write is a transaction, so its refusal is final, and its
 * retries share one id. The writes have their own queue and session. Queued behind the client's appends, the
 * put that takes a freed lock could come too late.
 */
export class LockWrites {
  private readonly sender: AppendSender;
  private readonly queue: AppendQueue;
  private lastSequence = 0;

  constructor(private readonly calls: ClientCalls) {
    const { requests, gone } = calls;
    const session = randomSession();
    this.sender = new AppendSender(requests, () => session);
    this.queue = new AppendQueue(requests.endpoints, this.sender);
    onAbort(gone, () => this.queue.failAll(gone.reason as RequestError));
  }

  /**
   * Puts a lock's pair, and resolves with its index. The put is retried until the signal is aborted.
   *
   * @throws ConditionFailedError if no try is stored; RequestError
   */
  put(put: LockPut, claim: Claim, signal: AbortSignal): Promise<number> {
    const { queue } = this;
    queue.pauseMsMax = Math.min(queue.pauseMsMax, CLIENT_LOCK_RETRY_SHARE * put.ttlMs);
    const limit = { deadline: Infinity, endsAt: Infinity, signal };
    return this.write({ ...put, kv: 'put' }, claim, limit);
  }

  /**
   * Deletes a lock's pair, and resolves with the index of the delete. Retries end after the TTL at the
   * latest, when the pair expires anyway.
   *
   * @throws as {@link put}
   */
  delete(lock: HeldLock): Promise<number> {
    const deadline = Math.min(lock.ttlMs, msOf(this.calls.deadline));
    const limit = { deadline, endsAt: performance.now() + deadline, signal: undefined };
    return this.write({ key: lock.key, value: '', kv: 'delete' }, lock, limit);
  }

  /** Closes the open request, if there is one, after the last write. */
  close(): void {
    this.sender.close();
  }

  private write(log: LogContent, { condition, identity, since }: Claim, limit: TimeLimit): Promise<number> {
    return new Promise((resolve, reject) => {
      this.calls.gone.throwIfAborted();
      const name = { sequence: ++this.lastSequence, since };
      const stored = (entries: Stored): void => resolve([entries].flat()[0]?.index ?? 0);
      const commit = commitOf([log], { conditions: [condition], identity }, name, limit, stored, reject);
      // No transaction takes `ifIndex: 0`, so a write with that condition is a plain put. A node of another
      // cluster refuses its `since`.
      const isPlain = 'ifIndex' in condition && condition.ifIndex === 0;
      this.queue.add(isPlain ? { ...commit, ...log, ...IF_ABSENT } : commit);
    });
  }
}
