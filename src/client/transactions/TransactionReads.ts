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
import { ENDED, NOTHING } from '../waits';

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

type PairRead = Read<NodePair | null>;

/** The requests by which one attempt reads. They share its transaction's deadline and signal. */
export class TransactionReads {
  /** The reads of `expectedKeys`; null until the function gets one of these. */
  private together: Map<string, Promise<PairRead>> | null = null;
  /** Call it when the function has ended. It cancels the reads that the function has not asked for. */
  end = NOTHING;

  /**
   * @param expectedKeys the keys that the function will probably get. They are read in one request, so that
   * they show one state however busy they are.
   */
  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly limit: TimeLimit,
    private readonly expectedKeys: readonly string[] = [],
  ) {}

  pair(key: string): Promise<PairRead> {
    if (this.expectedKeys.length > 1 && this.expectedKeys.includes(key))
      this.together ??= this.readTogether();
    const read = this.together?.get(key);
    if (read === undefined) return this.read(key, this.limit);
    return read.catch((thrown: unknown) => {
      if (thrown !== ENDED) throw thrown;
      // The function has ended without awaiting this get, and may not handle a rejection.
      return this.read(key, this.limit);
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

  private readTogether(): Map<string, Promise<PairRead>> {
    const ending = new AbortController();
    const limit = { ...this.limit, signal: ending.signal };
    const reads = new Map(this.expectedKeys.map((key) => [key, this.read(key, limit)]));
    this.gets.sendTogether(ending.signal);
    for (const read of reads.values()) read.catch(NOTHING);
    this.end = () => ending.abort(ENDED);
    return reads;
  }

  private read(key: string, limit: TimeLimit): Promise<PairRead> {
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
      this.gets.add(key, limit, got, reject);
    });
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
