import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import type { Conditions, Transaction, TransactionOptions } from '../../api';
import { contentOf, refusalOf, sinceIn, type NodeAnswer } from '../../client/answers/answers';
import type { RequestContent } from '../../client/nodes/NodeRequests';
import type { LogEntry } from '../../entry/Entry';
import { SESSION_BYTES } from '../../entry/payload';
import { TransactionRefusedError } from '../../shared/requestErrors';
import { JSON_TYPE, NDJSON_TYPE } from '../../http/answers/jsonAnswer';
import { entrySchema } from '../../http/contract/schemas';
import { checkedSchema } from '../../http/contract/transactionSchemas';

/** Repeats a request at any node, until `read` accepts an answer. */
type Request = <T>(content: RequestContent, read: (answer: NodeAnswer) => T) => Promise<T>;

/**
 * An append without logs. It stores nothing, and its response has a fresh `since`: the position from which
 * nodes search for an earlier try of a write.
 */
const NO_LINES: RequestContent = {
  path: '/v1/log',
  method: 'POST',
  headers: { 'content-type': NDJSON_TYPE },
  body: '',
};

const IN_DOUBT = {
  outcome: 'an earlier try of the transaction may be stored',
  advice: 'look for its logs before you try again',
};

const logsSchema = z.object({ logs: z.array(entrySchema) });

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
        : resultIn(answer, logsSchema);
    });
    if (result instanceof TransactionRefusedError) throw result;
    return result.logs as LogEntry[];
  }

  check(conditions: Conditions): Promise<{ readonly index: number }> {
    const headers = { 'content-type': JSON_TYPE };
    const body = JSON.stringify(conditions);
    return this.request({ path: '/v1/check', method: 'POST', headers, body }, (answer) =>
      resultIn(answer, checkedSchema),
    );
  }

  /** Makes the session, nonce and `since` of a transaction, so that it is stored once despite retries. */
  private async newName(): Promise<TransactionOptions> {
    const since = await this.request(NO_LINES, sinceIn);
    return { session: randomBytes(SESSION_BYTES).toString('hex'), nonce: 0, since };
  }
}

/**
 * Validates and returns the body of a response, or throws its error. Fields that later releases add stay in
 * the result.
 */
function resultIn<Result>(answer: NodeAnswer, schema: z.ZodType<Result>): Result {
  return contentOf(answer, (content): content is Result => schema.safeParse(content).success);
}
