import { contentOf, identityIn, refusalOf, type NodeAnswer } from '../answers/answers';
import { isCheckResult, isEntry } from '../answers/answerShapes';
import { explainTransactionRefusal, withoutTransactions } from '../answers/explainRefusals';
import { keyPathOf, wholeNumberIn } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import { RequestError, TrimmedError } from '../clientErrors';
import type { LogEntry, NodePair } from '../contract';
import type { GetQueue } from '../pairs/GetQueue';
import type { AsOf } from '../pairs/pairRequests';
import type { TimeLimit } from '../WaitingCalls';

/** A condition that holds while the result of a read is current. Once it is false, it stays false. */
export type Condition =
  | { readonly key: string; readonly ifIndex: number }
  | { readonly key: string; readonly ifNoLogAfter: number };

/** The conditions of a commit or a check, with the cluster whose indexes they name. */
export interface Conditions {
  readonly conditions: readonly Condition[];
  readonly identity: string | undefined;
}

/** A read of a transaction. */
export interface Read<Found> {
  readonly found: Found;
  readonly condition: Condition;
  readonly asOf: AsOf;
  /** The result is known to be the same from this index up to that of `asOf`. */
  readonly from: number;
}

/** The last log of a key; null if it has none. A TrimmedError: the key has no log after the floor. */
export type Latest = LogEntry | TrimmedError | null;

const CHECK = { path: '/v1/read', method: 'POST', headers: { 'content-type': 'application/json' } } as const;

/** The requests by which one transaction reads. They share its deadline and its signal. */
export class TransactionReads {
  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly limit: TimeLimit,
  ) {}

  pair(key: string): Promise<Read<NodePair | null>> {
    return new Promise((resolve, reject) => {
      // A missing pair gets `ifNoLogAfter`, because `ifIndex: 0` would hold again after a put and a delete. A
      // refusal could then never be final.
      const got = (found: NodePair | null, asOf: AsOf): void =>
        resolve({
          found,
          condition: found === null ? { key, ifNoLogAfter: asOf.index } : { key, ifIndex: found.index },
          asOf,
          from: (found ?? asOf).index,
        });
      this.gets.add(key, this.limit, got, reject);
    });
  }

  latest(key: string): Promise<Read<Latest>> {
    return this.calls.requestWithin({ path: keyPathOf(key) }, this.limit, (answer) => {
      const found = latestIn(answer);
      const index = wholeNumberIn(answer.head?.header('mokka-as-of'));
      if (index === null) throw withoutTransactions();
      return {
        found,
        condition: { key, ifNoLogAfter: index },
        asOf: { index, identity: identityIn(answer.since) },
        from: found === null || found instanceof TrimmedError ? index : found.index,
      };
    });
  }

  /**
   * Resolves if a quorum confirms that all conditions hold.
   *
   * @throws TransactionRefusedError; RequestError; the signal's reason.
   */
  async check(conditions: Conditions): Promise<void> {
    const request = { ...CHECK, body: JSON.stringify(conditions) };
    try {
      await this.calls.requestWithin(request, this.limit, (answer) => contentOf(answer, isCheckResult));
    } catch (thrown) {
      throw thrown instanceof RequestError ? explainTransactionRefusal(thrown) : thrown;
    }
  }
}

/** @throws RequestError or Fault */
function latestIn(answer: NodeAnswer): Latest {
  if (answer.status < 400) return contentOf(answer, isEntry);
  const refusal = refusalOf(answer);
  if (refusal instanceof TrimmedError) return refusal;
  if (refusal instanceof RequestError && refusal.code === 'NOT_FOUND') return null;
  throw refusal;
}
