import { randomBytes } from 'node:crypto';
import type { Conditions, Transaction, TransactionOptions } from '../../api';
import { contentOf, refusalOf, sinceIn, type NodeAnswer } from '../../client/answers/answers';
import type { RequestContent } from '../../client/nodes/NodeRequests';
import type { LogEntry } from '../../entry/Entry';
import { SESSION_BYTES } from '../../entry/payload';
import { TransactionRefusedError } from '../../shared/requestErrors';
import { isCheckResult, isEntry } from '../../client/answers/answerShapes';
import { NO_APPENDS } from '../../client/appends/appendRequests';
import { JSON_TYPE } from '../../http/answers/jsonAnswer';
import { listOf, objectOf } from '../../shared/shapes';

/** Repeats a request at any node, until `read` accepts an answer. */
type Request = <T>(content: RequestContent, read: (answer: NodeAnswer) => T) => Promise<T>;

const IN_DOUBT = {
  outcome: 'an earlier try of the transaction may be stored',
  advice: 'look for its logs before you try again',
};

const hasLogs = objectOf({ logs: listOf(isEntry) });

/**
 * Sends the transactions of the shell. The user wrote their conditions, so a refusal is reported, and leads
 * to no new attempt.
 */
export class TransactionsOverHttp {
  constructor(private readonly request: Request) {}

  async transact(transaction: Transaction, options: TransactionOptions = {}): Promise<LogEntry[]> {
    const { session, nonce, since } = options.session === undefined ? await this.newName() : options;
    const headers = {
      'content-type': JSON_TYPE,
      'mokka-session': String(session),
      'mokka-nonce': String(nonce),
      ...(since !== undefined && { 'mokka-since': since }),
    };
    const body = JSON.stringify(transaction);
    const content = { path: '/v1/transaction', method: 'POST', headers, body, doubt: IN_DOUBT } as const;
    const result = await this.request(content, (answer) => {
      const refusal = answer.status === 412 ? refusalOf(answer) : null;
      // A final refusal holds for all tries. It is returned, because an error thrown here would become
      // UNKNOWN_OUTCOME after a lost answer.
      return refusal instanceof TransactionRefusedError && refusal.final
        ? refusal
        : contentOf(answer, hasLogs);
    });
    if (result instanceof TransactionRefusedError) throw result;
    return [...result.logs];
  }

  check(conditions: Conditions): Promise<{ readonly index: number }> {
    const headers = { 'content-type': JSON_TYPE };
    const body = JSON.stringify(conditions);
    return this.request({ path: '/v1/check', method: 'POST', headers, body }, (answer) =>
      contentOf(answer, isCheckResult),
    );
  }

  /** Makes the session, nonce and `since` of a transaction, so that it is stored once despite retries. */
  private async newName(): Promise<TransactionOptions> {
    const since = await this.request(NO_APPENDS, sinceIn);
    return { session: randomBytes(SESSION_BYTES).toString('hex'), nonce: 0, since };
  }
}
