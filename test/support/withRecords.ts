/** Reads that include the keys under `_mokka/`, for tests that check every log or pair. */
import type { LogClient, LogEntry, Pair } from '../../src/client';
import { Deadline } from '../../src/client/nodes/Deadline';
import { KeyFilter } from '../../src/client/reads/KeyFilter';
import { LogStream } from '../../src/client/reads/LogStream';
import { all } from './all';

const PREFIXES = ['', '_mokka/'];

export async function everyLog(log: LogClient, range: { from: number; to?: number }): Promise<LogEntry[]> {
  const to = range.to ?? (await log.entries({ from: 'end' })).next - 1;
  const parts = await Promise.all(PREFIXES.map((keyPrefix) => all(log.scan({ ...range, to, keyPrefix }))));
  return parts.flat().sort((one, other) => one.index - other.index);
}

export async function everyPair(log: LogClient): Promise<Pair[]> {
  const [own = [], records = []] = await Promise.all(PREFIXES.map((prefix) => all(log.kv(prefix).list())));
  return [...records.map((pair) => ({ ...pair, key: `_mokka/${pair.key}` })), ...own];
}

/** Follows the log from its start, until the client is closed. */
export async function* followEveryLog({ calls }: LogClient): AsyncGenerator<LogEntry> {
  const stop = new AbortController();
  const unlink = calls.link(stop, undefined);
  const filter = Object.assign(new KeyFilter({}), { isHidden: () => false });
  const deadline = new Deadline(calls.deadline, stop.signal);
  const stream = new LogStream(calls.requests, deadline, stop.signal, filter, { next: 1, identity: null });
  try {
    for (let entry = await stream.take(); entry !== null; entry = await stream.take()) yield entry;
  } finally {
    unlink();
    stream.close();
  }
}
