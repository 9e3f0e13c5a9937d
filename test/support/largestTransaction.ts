import type { LogClient } from '../../src/client';
import type { LogEntry } from '../../src/entry/Entry';
import { TRANSACTION_BYTES_MAX, TRANSACTION_LOGS_MAX } from '../../src/shared/limits';

const KEY = 'large';
const VALUE = 'v'.repeat(TRANSACTION_BYTES_MAX / TRANSACTION_LOGS_MAX - KEY.length);

/** Stores a transaction with the most logs and bytes that are allowed. */
export async function largestTransaction(log: LogClient): Promise<readonly LogEntry[]> {
  const { logs } = await log.transaction((tx) => {
    for (let count = 0; count < TRANSACTION_LOGS_MAX; count++) tx.append(KEY, VALUE);
  });
  return logs;
}
