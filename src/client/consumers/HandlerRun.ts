import { RequestError } from '../clientErrors';
import type { HandlerContext } from '../consumerContract';
import { checkedOnUse, type HeldLock } from '../locks/HeldLock';
import type { Transaction } from '../transactionContract';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { txOf } from '../transactions/txOf';
import { NOTHING, onTimeout } from '../waits';

/**
 * One run of a handler, with its time limit. Its signal and its transaction are made at their first use,
 * because each costs more than a quick handler does.
 */
export class HandlerRun {
  /** Settles as the handler does. After {@link abort} it rejects at once, whatever the handler still does. */
  readonly ended: Promise<void>;
  /** The attempt behind the handler's `tx`; null until there is a transaction. */
  transaction: TransactionAttempt | null = null;
  private hasEnded = false;
  private aborting: AbortController | null = null;
  private resolve = NOTHING;
  private reject: (thrown: unknown) => void = NOTHING;
  private cancelTimer = NOTHING;

  constructor(
    private readonly lock: HeldLock,
    /** Sets `transaction`, unless the instance has stopped working. */
    private readonly beginTransaction = NOTHING,
  ) {
    this.ended = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  /** Calls the handler. It never rejects. */
  async start(
    handle: (context: HandlerContext) => unknown,
    attempt: number,
    timeoutMs: number,
  ): Promise<void> {
    this.cancelTimer = onTimeout(timeoutMs, () => this.abort(timedOut(timeoutMs)));
    try {
      await handle(this.contextOf(attempt));
      this.resolve();
    } catch (thrown) {
      this.reject(thrown);
    }
    this.end();
  }

  /** Fails the run, unless the handler has ended. Nothing of its `tx` is stored. */
  abort(reason: unknown): void {
    if (this.hasEnded) return;
    this.end();
    this.reject(reason);
    this.transaction?.fail(reason);
    this.controller().abort(reason);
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

function timedOut(timeoutMs: number): RequestError {
  return new RequestError(
    'BUSY',
    `the handler did not end within ${timeoutMs} ms; nothing was stored through its tx: pass its signal on, or raise timeoutMs`,
  );
}
