import type { TransactionLog } from '../../api';
import { buildEntry, entryHashHex, withPairWrite, type LogEntry } from '../../entry/Entry';
import type { PushedEntry } from '../../entry/LogPoint';
import { invariant } from '../../shared/errors';
import type { PendingPush } from './PendingPushes';

/**
 * The committed logs of a push, from its first entry. The other entries of a transaction differ from the
 * first only by their positions and payloads. So they are computed, which works even if this node has trimmed
 * them or not received them yet.
 */
export function logsOf(push: PendingPush, first: PushedEntry): [LogEntry, ...LogEntry[]] {
  const { transaction, id } = push;
  if (transaction === undefined) return [logOf(push, id.nonce, first)];
  const range = { first: first.logNumber, last: first.logNumber + transaction.later.length };
  const logAt = (position: number, entry: PushedEntry): LogEntry => {
    const log = transaction.logs[position];
    invariant(log !== undefined, () => `a transaction has no log at ${position}`);
    return Object.assign(logOf(log, id.nonce, entry), { transaction: range });
  };
  const logs: [LogEntry, ...LogEntry[]] = [logAt(0, first)];
  let entry = first;
  for (const payload of transaction.later) {
    const { index, term, logNumber, createdAt } = entry;
    entry = buildEntry({ index: index + 1, term, logNumber: logNumber + 1, createdAt }, payload, entry);
    logs.push(logAt(logs.length, entry));
  }
  return logs;
}

function logOf(
  { key, value, kv, ttlMs }: TransactionLog | PendingPush,
  nonce: number,
  entry: PushedEntry,
): LogEntry {
  const { logNumber: index, term, createdAt } = entry;
  const log = { key, value: { value, nonce } };
  return withPairWrite({ index, term, hash: entryHashHex(entry), createdAt, log }, kv ?? null, ttlMs ?? null);
}
