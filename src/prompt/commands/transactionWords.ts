/**
 * The argument of `transaction`. It has the JSON of a transaction in an NDJSON request over HTTP, but may
 * have no logs.
 */
import type { Transaction, TransactionOptions } from '../../api';
import { commandTransactionSchema } from '../../http/contract/transactionSchemas';
import { lineNameOf } from '../../http/requests/pushHeaders';
import { checked, parseJson } from '../../http/requests/requestBody';
import { transactionOf, transactionOptions } from '../../http/requests/transactionBody';
import { encodeConditions, encodeTransaction } from '../../mokka/pushes/transactions';
import { badArgument } from '../../shared/requestErrors';
import { NO_PUSH } from './addWords';
import { decoded } from './pairWords';

/**
 * The option before JSON whose keys and values are in base64. With the escapes of JSON instead, the largest
 * transaction would not fit into a line.
 */
const BASE64 = '--base64 ';

export interface TransactionWords {
  /** The logs and conditions. Without logs, the conditions are only checked. */
  readonly transaction: Transaction;
  readonly options: TransactionOptions;
}

/** Whether a command-line argument is the JSON itself, and not the name of a file. */
export function isJsonObject(text: string): boolean {
  return /^\s*\{/.test(text);
}

/** Checks parsed JSON. @throws RequestError BAD_ARGUMENT */
export function transactionWords(content: unknown): TransactionWords {
  const fields = checked(content, commandTransactionSchema);
  return { transaction: transactionOf(fields), options: transactionOptions(lineNameOf(fields, {})) };
}

/** Parses the text after the command's name. @throws RequestError BAD_ARGUMENT */
export function parseTransactionLine(text: string): TransactionWords {
  if (text.startsWith(BASE64)) {
    const { transaction, options } = transactionWords(parseJson(text.slice(BASE64.length)));
    return { transaction: decodedTexts(transaction), options };
  }
  if (isJsonObject(text)) return transactionWords(parseJson(text));
  throw badArgument(
    `transaction needs {"logs":[…],"conditions":[…]}, without quotes around it: transaction JSON; for a file, run at a shell: npx mokka-cluster transaction FILE`,
  );
}

/** Checks the keys, values and sizes of a transaction. @throws RequestError as a node would */
export function checkTransaction(transaction: Transaction): void {
  if (transaction.logs.length > 0) encodeTransaction(NO_PUSH, transaction);
  else encodeConditions(transaction.conditions);
}

function decodedTexts({ logs, conditions, identity }: Transaction): Transaction {
  return {
    logs: logs.map((log) => ({ ...log, key: decoded(log.key), value: decoded(log.value) })),
    conditions: conditions.map((condition) => ({ ...condition, key: decoded(condition.key) })),
    identity,
  };
}
