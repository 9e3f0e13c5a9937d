import { RequestError } from '../../shared/requestErrors';
import type { HandlerContext } from '../consumerContract';
import { checkedOnUse, type HeldLock } from '../locks/HeldLock';
import type { Transaction } from '../transactionContract';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { txOf } from '../transactions/txOf';
import { isPromise, NOTHING, onTimeout } from '../waits';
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
  /** Whether the handler has used `tx`. Only this class sets it. */
  usesTx = false;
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
    this.countedFrom = performance.now();
    try {
      const returned = handle(contextOf(this, attempt));
      if (isPromise(returned)) {
        this.setTimer();
        await returned;
      }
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
      this.openReads--;
      this.countedFrom = performance.now();
      this.setTimer();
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

  controller(): AbortController {
    if (this.aborting === null) {
      this.aborting = new AbortController();
      checkedOnUse(this.aborting.signal, () => this.lock.check());
    }
    return this.aborting;
  }

  /** @throws RequestError BAD_COMMAND after the run's end */
  tx(): Transaction {
    this.usesTx ||= !this.hasEnded;
    if (this.transaction === null && !this.hasEnded) this.beginTransaction();
    if (this.transaction !== null && !this.hasEnded) return txOf(this.transaction);
    throw new RequestError('BAD_COMMAND', {
      cause: 'this tx is used after its handler has ended or was aborted',
      outcome: 'nothing was read or added',
      advice: 'await all its work inside the handler',
    });
  }

  private setTimer(): void {
    if (this.openReads > 0 || this.hasEnded) return;
    const ms = this.leftMs - (performance.now() - this.countedFrom);
    this.cancelTimer = onTimeout(Math.max(0, ms), () => this.abort(timedOut(this.timeoutMs)));
  }

  private end(): void {
    this.hasEnded = true;
    this.cancelTimer();
  }
}

const CONTROLLER = Symbol('controller');

/**
 * The getter of each context's signal. On a prototype, `{ ...context }` would lose it. A new one for each
 * context would move all objects of its run to V8's old generation.
 */
const SIGNAL = {
  enumerable: true,
  get(this: { readonly [CONTROLLER]: () => AbortController }): AbortSignal {
    return this[CONTROLLER]().signal;
  },
};

function contextOf(run: HandlerRun, attempt: number): HandlerContext {
  // A function, so that a context which is printed shows nothing of the client, such as its token.
  const controller = (): AbortController => run.controller();
  const tx: Transaction = {
    append: (...args) => run.tx().append(...args),
    latest: (...args) => run.tx().latest(...args),
    kv: (...args: []) => run.tx().kv(...args),
    events: (...args: []) => run.tx().events(...args),
  };
  const context = { tx, attempt, [CONTROLLER]: controller };
  return Object.defineProperty(context, 'signal', SIGNAL) as typeof context & HandlerContext;
}
