import { setTimeout as pause } from 'node:timers/promises';
import { FOLLOW_POLL_MS, LIST_BYTES_MAX, LIST_ENTRIES_MAX } from '../../limits';
import { RequestError } from '../../errors';
import type { LogEntry } from '../../entry/Entry';
import type { ClusterNode } from '../../api';
import type { LogList } from '../render/renderTables';

/** An index that no log has. After reading it, this node knows all logs that were committed before. */
const NO_INDEX = Number.MAX_SAFE_INTEGER;

/**
 * Committed logs from an index on: at most `count` logs and LIST_BYTES_MAX bytes of keys and values, but at least one
 * log if there is one. As with `get_log`, no log is missing that was committed before the call.
 *
 * @throws RequestError NO_LEADER when the end of the log cannot be confirmed in time; TRIMMED when the first log is
 * trimmed.
 */
export async function listLogs(node: ClusterNode, from: number, count: number): Promise<LogList> {
  const logs = await readLogs(node, from, 1, count);
  return { logs, next: from + logs.length };
}

/**
 * The last committed logs that are not trimmed: at most `count` logs and LIST_BYTES_MAX bytes of keys and values, but
 * at least one log if there is one.
 *
 * @throws RequestError NO_LEADER when the end of the log cannot be confirmed in time.
 */
export async function tailLogs(node: ClusterNode, count: number): Promise<LogList> {
  await node.getDb().getEntry().get(NO_INDEX);
  const { committedIndex } = await node.getDb().getState().getInfo();
  const logs = await readLogs(node, committedIndex, -1, count);
  return { logs: logs.reverse(), next: committedIndex + 1 };
}

/** The log that a `tail` follows. */
export interface TailedLog {
  /** Index of the last committed log. */
  committedIndex(): Promise<number>;
  list(from: number, count: number): Promise<LogList>;
}

/** Shows logs from an index on, as they are committed. Resolves when `signal` is aborted. */
export async function followLogs(
  source: TailedLog,
  from: number,
  show: (logs: readonly LogEntry[]) => void,
  signal: AbortSignal,
): Promise<void> {
  const ended = (): boolean => signal.aborted;
  let next = from;
  while (!ended()) {
    const committed = await source.committedIndex();
    if (committed < next) await pause(FOLLOW_POLL_MS);
    else {
      // Only requests existing logs. Otherwise a leader would have to confirm the end of the log.
      const list = await source.list(next, Math.min(LIST_ENTRIES_MAX, committed - next + 1));
      if (ended()) return;
      show(list.logs);
      next = list.next;
    }
  }
}

/** Follows the log of a node in this process. */
export function sourceOf(node: ClusterNode): TailedLog {
  return {
    committedIndex: async () => (await node.getDb().getState().getInfo()).committedIndex,
    list: (from, count) => listLogs(node, from, count),
  };
}

/**
 * Reads logs one by one, upwards or downwards. A page of the node would not do: it is read upwards only, and its limit
 * counts leaders' empty entries too.
 */
async function readLogs(node: ClusterNode, from: number, step: 1 | -1, count: number): Promise<LogEntry[]> {
  const entries = node.getDb().getEntry();
  const logs: LogEntry[] = [];
  let bytes = 0;
  for (let index = from; index > 0 && logs.length < count; index += step) {
    const entry = await entries.get(index).catch((thrown: unknown) => {
      const isTrimmed = thrown instanceof RequestError && thrown.code === 'TRIMMED';
      // The logs end at a trimmed one. Only a list that begins with it fails.
      if (isTrimmed && (step < 0 || logs.length > 0)) return null;
      throw thrown;
    });
    if (entry === null) break;
    bytes += Buffer.byteLength(entry.log.key) + Buffer.byteLength(entry.log.value.value);
    if (logs.length > 0 && bytes > LIST_BYTES_MAX) break;
    logs.push(entry);
  }
  return logs;
}
