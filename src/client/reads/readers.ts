/** The calls that read logs in order: `entries`, `scan` and `follow`. */
import { contentOf } from '../answers/answers';
import { isInfo } from '../answers/answerShapes';
import { boundOf, identityOf, isDate, wholeNumber, wrongType } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import { badArgument } from '../../shared/requestErrors';
import type {
  EntriesOptions,
  EntriesPage,
  FollowOptions,
  KeyOptions,
  RequestOptions,
  ScanOptions,
} from '../contract';
import type { LogEntry } from '../../shared/contract';
import { Deadline } from '../nodes/Deadline';
import { PAGE_LOGS_DEFAULT, PAGE_LOGS_MAX } from '../../shared/limits';
import { awaitUnlessAborted, NOTHING } from '../waits';
import { indexAt, lastIndex, type GetLog } from './findIndex';
import { KeyFilter } from './KeyFilter';
import { LogPages } from './LogPages';
import { LogStream } from './LogStream';

type Items<Item> = AsyncGenerator<Item, void, undefined>;

/**
 * Which logs a reader selects, and what it yields for each. Readers apply it in their own loop, since a
 * generator around theirs would add its promises to each log.
 */
export interface LogView<Item extends object, Taken = LogEntry> {
  readonly selection: KeyOptions & Pick<FollowOptions, 'identity'>;
  /** null leaves the log out. So does a function, which the reader calls and awaits. */
  itemOf(log: Taken): Item | (() => unknown) | null;
}

/** Checks the options of a reader, and returns the view of its unchanged logs. */
function plainView<Taken extends object = LogEntry>(
  calls: ClientCalls,
  call: 'scan' | 'follow',
  options: ScanOptions,
): LogView<Taken, Taken> {
  calls.check(call, options);
  return { selection: options, itemOf: (log) => log };
}

/** Implements {@link LogClient.entries}: reads one page of logs. */
export async function readPage(calls: ClientCalls, options: EntriesOptions): Promise<EntriesPage> {
  calls.check('entries', options);
  const { from, limit = PAGE_LOGS_DEFAULT, wait = 0, identity, deadline = calls.deadline } = options;
  if (typeof wait !== 'number' || !(wait >= 0)) throw wrongType('wait must be a number of ms', wait);
  const count = wholeNumber('limit', limit);
  const to = boundOf('to', options.to);
  const read = async (signal: AbortSignal | undefined): Promise<EntriesPage> => {
    const request = { deadline, ...(signal && { signal }) };
    const pages = new LogPages(calls, options, request, hasIndex(options));
    const page =
      from === undefined
        ? await pages.readFromStart(to, count, wait)
        : await pages.read(await firstIndex(calls, from, request), to, count, wait);
    return { ...page, identity: identity ?? pages.cluster ?? calls.cluster.identity };
  };
  if (wait === 0) return read(options.signal);
  const stop = new AbortController();
  return calls.linked(stop, options.signal, () => read(stop.signal));
}

/** Implements {@link LogClient.scan}. */
export function scanLogs(calls: ClientCalls, options: ScanOptions): Items<LogEntry> {
  return scanView(calls, options, () => plainView(calls, 'scan', options));
}

/**
 * Scans a view. The end of the log is searched only after the first page, because most scans of a key have
 * just one.
 *
 * @param open checks the options
 */
export async function* scanView<Item extends object>(
  calls: ClientCalls,
  options: ScanOptions,
  open: () => LogView<Item>,
): Items<Item> {
  const view = open();
  const { from, signal, deadline = calls.deadline } = options;
  const stop = new AbortController();
  const request = { deadline, signal: stop.signal };
  const pages = new LogPages(calls, view.selection, request, hasIndex(options));
  if (from === 'end') return;
  let to = boundOf('to', options.to);
  // A program may abandon a scan between two logs. To leak no listener, the scan has abort listeners only
  // while it waits for a node.
  let page = await calls.linked(stop, signal, async () => {
    const first =
      from == null
        ? await pages.readFromStart(to, PAGE_LOGS_MAX)
        : await pages.read(await firstIndex(calls, from, request), to, PAGE_LOGS_MAX);
    if (!first.upToDate) to = await lastIndex(...(await searchOf(calls, request, pages)), to);
    return first;
  });
  for (;;) {
    const { logs, next, upToDate } = page;
    for (const entry of logs) {
      calls.throwIfEnded(signal);
      const item = view.itemOf(entry);
      if (typeof item === 'function') {
        await calls.linked(stop, signal, () => awaitUnlessAborted(item(), stop.signal));
        calls.throwIfEnded(signal);
      } else if (item !== null) yield item;
    }
    if (upToDate) return;
    page = await calls.linked(stop, signal, () => pages.read(next, to, PAGE_LOGS_MAX));
  }
}

/**
 * Implements {@link LogClient.follow}. The first index is searched at once, but errors are not thrown until
 * the first call of `next`.
 */
export function followLogs(calls: ClientCalls, options: FollowOptions): Items<LogEntry> {
  return followView(calls, options, () => plainView(calls, 'follow', options));
}

/** As {@link followLogs}, for a view. @param open checks the options */
export function followView<Item extends object>(
  calls: ClientCalls,
  options: FollowOptions,
  open: () => LogView<Item>,
): Items<Item> {
  return follow(calls, options, open, (stream) => stream.take());
}

/** As {@link followLogs}, but the logs of a transaction come together. Any other log comes alone. */
export function followTogether(calls: ClientCalls, options: FollowOptions): Items<LogEntry[]> {
  const open = (): LogView<LogEntry[], LogEntry[]> => plainView(calls, 'follow', options);
  return follow(calls, options, open, (stream) => stream.takeTogether());
}

function follow<Item extends object, Taken>(
  calls: ClientCalls,
  options: FollowOptions,
  open: () => LogView<Item, Taken>,
  take: (stream: LogStream) => Promise<Taken | null>,
): Items<Item> {
  const stop = new AbortController();
  const made = (async () => {
    const view = open();
    return { view, stream: await streamOf(calls, options, view.selection, stop) };
  })();
  made.catch(NOTHING);
  async function* items(): Items<Item> {
    const { view, stream } = await made;
    const unlink = calls.link(stop, options.signal);
    try {
      if (stream !== null)
        for (let taken = await take(stream); taken !== null; taken = await take(stream)) {
          const item = view.itemOf(taken);
          if (typeof item === 'function') await awaitUnlessAborted(item(), stop.signal);
          else if (item !== null) yield item;
        }
      calls.throwIfFailed(stop.signal);
    } finally {
      unlink();
      stream?.close();
    }
  }
  return interruptible(items(), stop);
}

/** A stream that has not connected yet; null if it was ended during the search for its first index. */
async function streamOf(
  calls: ClientCalls,
  options: FollowOptions,
  keys: KeyOptions,
  stop: AbortController,
): Promise<LogStream | null> {
  const { from = 1, deadline = calls.deadline } = options;
  if (from !== 'end' && !isDate(from) && !(Number.isSafeInteger(from) && from >= 1))
    throw wrongType("from must be 'end', a Date, or the index of a log (1 or more)", from);
  const identity = identityOf(options.identity);
  const filter = new KeyFilter(keys);
  const { signal } = stop;
  try {
    const next = await calls.linked(stop, options.signal, () =>
      firstIndex(calls, from, { deadline, signal }),
    );
    return new LogStream(calls.requests, new Deadline(deadline, signal), signal, filter, {
      next,
      identity,
      hasIndex: hasIndex(options),
      trimmed: options.from === undefined ? calls.trimmed : null,
    });
  } catch (thrown) {
    if (signal.aborted) return null;
    throw thrown;
  }
}

/**
 * Makes a generator's `return` and `throw` abort `stop` first. Otherwise they would queue behind a `next`
 * that still waits.
 */
export function interruptible<Item>(
  logs: AsyncGenerator<Item, void, undefined>,
  stop: AbortController,
): typeof logs {
  const end = logs.return.bind(logs);
  const fail = logs.throw.bind(logs);
  logs.return = (value) => {
    stop.abort();
    return end(value);
  };
  logs.throw = (error: unknown) => {
    stop.abort();
    return fail(error);
  };
  return logs;
}

/** Whether a read begins or ends at an index, other than the log's first. */
function hasIndex({ from, to }: ScanOptions): boolean {
  return (to ?? Infinity) !== Infinity || (!isDate(from) && Number(from) > 1);
}

/** The index that the option `from` stands for. */
export async function firstIndex(
  calls: ClientCalls,
  from: unknown,
  request: RequestOptions,
): Promise<number> {
  if (from === 'end')
    return (await calls.beforeAppends(searchOf(calls, request).then((search) => lastIndex(...search)))) + 1;
  if (typeof from === 'string' && /[^\d\s]/.test(from))
    throw wrongType("from must be a whole number, 'end' or a Date", from);
  if (!isDate(from)) return wholeNumber('from', from);
  if (Number.isNaN(from.getTime())) throw badArgument('from is an invalid Date');
  return indexAt(from.getTime(), ...(await searchOf(calls, request)));
}

/**
 * The arguments for a search in the log: a committed index, and a function that reads logs.
 *
 * @param pages the pages read so far, which must come from the same cluster
 */
async function searchOf(
  calls: ClientCalls,
  request: RequestOptions,
  pages?: LogPages,
): Promise<[known: number, get: GetLog]> {
  const { committedIndex } = await calls.request({ path: '/v1/info' }, request, (answer) => {
    pages?.checkCluster(answer);
    return contentOf(answer, isInfo);
  });
  return [committedIndex, (index) => calls.readLog(index, request, true)];
}
