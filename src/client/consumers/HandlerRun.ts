import { RequestError } from '../clientErrors';
import type { HandlerContext } from '../consumerContract';
import { checkedOnUse, type HeldLock } from '../locks/HeldLock';
import type { Transaction } from '../transactionContract';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { txOf } from '../transactions/txOf';
import { NOTHING, onTimeout } from '../waits';
import { timedOut } from './consumerErrors';
import type { TimeSlices } from './TimeSlices';

/**
 * One run of a handler, with its time limit. Its signal and its transaction are made at their first use,
 * because each costs more than a quick handler does.
 */
export class HandlerRun {
  /** Settles as the handler does. After {@link abort} it rejects at once, whatever the handler still does. */
  readonly ended: Promise<void>;
  /** The attempt behind the handler's `tx`; null until there is a transaction. Only this class sets it. */
  transaction: TransactionAttempt | null = null;
  private hasEnded = false;
  private aborting: AbortController | null = null;
  private resolve = NOTHING;
  private reject: (thrown: unknown) => void = NOTHING;
  private cancelTimer = NOTHING;
  /** The handler's time that was left at `countedFrom`, ms. */
  private leftMs: number;
  private countedFrom = 0;
  private openReads = 0;

  constructor(
    private readonly lock: HeldLock,
    private readonly timeoutMs: number,
    /** Calls {@link join}, unless the instance has stopped working. */
    private readonly beginTransaction = NOTHING,
  ) {
    this.leftMs = timeoutMs;
    this.ended = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  /** Calls the handler. It never rejects. */
  async start(handle: (context: HandlerContext) => unknown, attempt: number): Promise<void> {
    this.countTime();
    try {
      await handle(this.contextOf(attempt));
      this.resolve();
    } catch (thrown) {
      this.reject(thrown);
    }
    this.end();
  }

  /**
   * Gives `tx` its attempt. The time of its reads does not count, because a healthy handler may wait long for
   * its turn on a busy key. The transaction's deadline limits them.
   */
  join(transaction: TransactionAttempt, slices: TimeSlices): void {
    this.transaction = transaction;
    transaction.onRead = async (sent) => {
      if (this.openReads++ === 0) this.leftMs -= performance.now() - this.countedFrom;
      this.cancelTimer();
      // A read that fails ends the transaction, and so this run.
      const read = await sent;
      await slices.wait();
      if (--this.openReads === 0 && !this.hasEnded) this.countTime();
      return read;
    };
  }

  /** Fails the run, unless the handler has ended. Nothing of its `tx` is stored. */
  abort(reason: unknown): void {
    if (this.hasEnded) return;
    this.end();
    this.reject(reason);
    this.transaction?.fail(reason);
    this.controller().abort(reason);
  }

  private countTime(): void {
    this.countedFrom = performance.now();
    this.cancelTimer = onTimeout(Math.max(0, this.leftMs), () => this.abort(timedOut(this.timeoutMs)));
  }

  private end(): void {
    this.hasEnded = true;
    this.cancelTimer();
  }

  private contextOf(attempt: number): HandlerContext {
    const signal = (): AbortSignal => this.controller().signal;
    return {
      tx: {
        append: (...args) => this.tx().append(...args),
        latest: (...args) => this.tx().latest(...args),
        kv: (...args: []) => this.tx().kv(...args),
      },
      attempt,
      get signal() {
        return signal();
      },
    };
  }

  private controller(): AbortController {
    if (this.aborting === null) {
      this.aborting = new AbortController();
      checkedOnUse(this.aborting.signal, () => this.lock.check());
    }
    return this.aborting;
  }

  private tx(): Transaction {
    if (this.transaction === null && !this.hasEnded) this.beginTransaction();
    if (this.transaction !== null && !this.hasEnded) return txOf(this.transaction);
    throw new RequestError(
      'BAD_COMMAND',
      'this tx is used after its handler has ended or was aborted; nothing was read or added: await all its work inside the handler',
    );
  }
}
