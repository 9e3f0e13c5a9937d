import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_BYTES_MAX } from '../../limits/reads';
import { badArgument, RequestError } from '../../shared/requestErrors';
import type { LogEntry } from '../../entry/Entry';
import type { ClusterNode } from '../../api';
import type { LogList } from '../render/renderTables';
import { wholeNumber } from './wholeNumber';
import { isReserved } from '../../shared/consumers/records';

/**
 * How often a `tail` that follows polls for new logs, ms: immediate for a person, and next to no work for the
 * node.
 */
export const FOLLOW_POLL_MS = 100;

/**
 * An index that no log has. Reading it makes the node learn of all logs that were committed before the read.
 */
const NO_INDEX = Number.MAX_SAFE_INTEGER;

/** Logs under `_mokka/` that a list passes in one turn of the event loop: about a ms of work. */
const HIDDEN_TURN_LOGS = 128;

/** The committed logs, as `list` and `tail` read them. Those under `_mokka/` are left out. */
export interface LogSource {
  /** Index of a committed log, or 0. No later log was committed before the call. */
  lastIndex(): Promise<number>;
  /**
   * The logs from an index on, of which the caller wants `count`. They end at a trimmed log. A number is the
   * index up to which hidden logs were passed.
   *
   * @throws TrimmedError if the log at `from` is trimmed
   */
  upwards(from: number, count: number): AsyncIterable<LogEntry | number>;
  /** The logs from a committed one back, of which the caller wants `count`. They end at a trimmed log. */
  downwards(from: number, count: number): AsyncIterable<LogEntry | number>;
}

/**
 * Committed logs from an index on: at most `count` logs and LIST_BYTES_MAX bytes of keys and values, but at
 * least one log if there is one. As with `get_log`, no log is missing that was committed before the call.
 *
 * @throws RequestError NO_LEADER when the end of the log cannot be confirmed in time; TRIMMED when the first
 * log is trimmed.
 */
export async function listLogs(
  node: ClusterNode,
  from: number,
  count: number,
  source = oneByOne(node),
): Promise<LogList> {
  const { logs, last = from - 1 } = await fittingLogs(source.upwards(from, count), count);
  return { logs, next: last + 1 };
}

/**
 * The last committed logs that are not trimmed: at most `count` logs and LIST_BYTES_MAX bytes of keys and
 * values, but at least one log if there is one.
 *
 * @throws RequestError NO_LEADER when the end of the log cannot be confirmed in time.
 */
export async function tailLogs(node: ClusterNode, count: number, source = oneByOne(node)): Promise<LogList> {
  const last = await source.lastIndex();
  const { logs } = await fittingLogs(source.downwards(last, count), count);
  return { logs: logs.reverse(), next: last + 1 };
}

/** Parses the number of logs that a command shows. @throws RequestError BAD_ARGUMENT */
export function parseCount(text: string, command: string): number {
  const count = wholeNumber(text);
  if (count !== null && count <= PAGE_LOGS_MAX) return count;
  throw badArgument(`the count of ${command} must be a whole number from 1 to ${PAGE_LOGS_MAX}`);
}

/** The bytes of a log that count towards LIST_BYTES_MAX. */
export function bytesOf({ log }: LogEntry): number {
  return Buffer.byteLength(log.key) + Buffer.byteLength(log.value.value);
}

/** The source of the logs that a `tail` follows. */
export interface TailedLog {
  /** Index of the last committed log. */
  committedIndex(): Promise<number>;
  /** Reads a page of logs from an index on. The caller knows that `count` logs are committed from there. */
  list(from: number, count: number): Promise<LogList>;
}

/**
 * Shows logs from an index on, as they are committed, and waits for `show`. Resolves when `signal` is
 * aborted.
 */
export async function followLogs(
  source: TailedLog,
  from: number,
  show: (logs: readonly LogEntry[]) => unknown,
  signal: AbortSignal,
): Promise<void> {
  const ended = (): boolean => signal.aborted;
  let next = from;
  while (!ended()) {
    const committed = await source.committedIndex();
    // It requests only existing logs. After hidden ones, a leader must still confirm the end of the log.
    const count = Math.min(PAGE_LOGS_MAX, committed - next + 1);
    const list = count > 0 ? await source.list(next, count).catch(nullWithoutLeader) : null;
    if (list === null) await pause(FOLLOW_POLL_MS);
    else {
      if (ended()) return;
      if (list.logs.length > 0) await show(list.logs);
      next = list.next;
    }
  }
}

function nullWithoutLeader(thrown: unknown): null {
  if (thrown instanceof RequestError && thrown.code === 'NO_LEADER') return null;
  throw thrown;
}

/**
 * The first `count` logs, as many as fit into LIST_BYTES_MAX, but at least one.
 * `last` is the index of the last log that was taken or passed.
 */
async function fittingLogs(
  all: AsyncIterable<LogEntry | number>,
  count: number,
): Promise<{ logs: LogEntry[]; last: number | undefined }> {
  const logs: LogEntry[] = [];
  let last: number | undefined;
  let bytes = 0;
  for await (const entry of all) {
    if (typeof entry === 'number') {
      last = entry;
      continue;
    }
    bytes += bytesOf(entry);
    if (logs.length > 0 && bytes > LIST_BYTES_MAX) break;
    last = entry.index;
    if (logs.push(entry) === count) break;
  }
  return { logs, last };
}

/** The logs of a node in this process, where a call for each log costs little. */
export function oneByOne(node: ClusterNode): LogSource {
  return {
    lastIndex: async () => {
      await node.getDb().getEntry().get(NO_INDEX);
      return (await node.getDb().getState().getInfo()).committedIndex;
    },
    upwards: (from) => readLogs(node, from, 1),
    downwards: (from) => readLogs(node, from, -1),
  };
}

async function* readLogs(node: ClusterNode, from: number, step: 1 | -1): AsyncGenerator<LogEntry | number> {
  const entries = node.getDb().getEntry();
  for (let index = from; index > 0; index += step) {
    const entry = await entries.get(index).catch((thrown: unknown) => {
      const isTrimmed = thrown instanceof RequestError && thrown.code === 'TRIMMED';
      if (isTrimmed && (step < 0 || index > from)) return null;
      throw thrown;
    });
    if (entry === null) return;
    const isHidden = isReserved(entry.log.key);
    yield isHidden ? index : entry;
    // A node's own reads do not wait, and its heartbeats must go out.
    if (isHidden && index % HIDDEN_TURN_LOGS === 0) await nextTurn();
  }
}
