/** Reads a transaction, or the check of its conditions, from parsed JSON. */
import { z } from 'zod';
import type { Condition, Conditions, Transaction, TransactionOptions } from '../../api';
import { badArgument } from '../../shared/requestErrors';
import {
  checkSchema,
  transactionSchema,
  type commandTransactionSchema,
} from '../contract/transactionSchemas';
import type { PushName } from './pushHeaders';
import { checked } from './requestBody';

const bodySchema = z.compile(transactionSchema);

/** @throws RequestError BAD_ARGUMENT */
export function transactionIn(content: unknown): Transaction {
  return transactionOf(checked(content, bodySchema));
}

export function transactionOf(fields: z.output<typeof commandTransactionSchema>): Transaction {
  const { logs = [], conditions = [], identity } = fields;
  return {
    logs: logs.map(({ key, value = '', kv, ttlMs }) => ({ key, value, kv, ttlMs })),
    conditions: conditions.map(conditionOf),
    identity,
  };
}

/** @throws RequestError BAD_ARGUMENT */
export function conditionsIn(content: unknown): Conditions {
  const { conditions, identity } = checked(content, checkSchema);
  return { conditions: conditions.map(conditionOf), identity };
}

function conditionOf(fields: z.output<typeof checkSchema>['conditions'][number]): Condition {
  const { key, ifIndex, ifNoLogAfter = 0 } = fields;
  return ifIndex === undefined ? { key, ifNoLogAfter } : { key, ifIndex };
}

/**
 * The options that identify a transaction for retries.
 *
 * @throws RequestError BAD_ARGUMENT if the request has a Mokka-If header
 */
export function transactionOptions({ nonce, options }: PushName): TransactionOptions {
  if ((options.ifLast ?? options.ifKeyLast ?? options.ifIndex ?? options.identity) === undefined)
    return { nonce, ...options };
  throw badArgument({
    cause: 'a transaction takes no Mokka-If header',
    outcome: 'nothing was stored',
    advice: 'send its conditions in the body',
  });
}
