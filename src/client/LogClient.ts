import { contentOf, identityIn, notJoined, sinceIn } from './answers/answers';
import { isInfo, isTrimmed } from './answers/answerShapes';
import { NO_APPENDS } from './appends/appendRequests';
import { AppendSender } from './appends/AppendSender';
import { ManyAppends } from './appends/ManyAppends';
import {
  askedIndexOf,
  headerText,
  keyPathOf,
  msOf,
  wholeNumber,
  wrongType,
} from './arguments/checkArguments';
import { checkOptions } from './arguments/checkOptions';
import { namedSession, randomSession } from './arguments/sessions';
import { atCaller } from './atCaller';
import { ClientCalls } from './calls/ClientCalls';
import { eraseLogs } from './calls/erase';
import { TrimmedReads, type ClientMaker } from './calls/TrimmedReads';
import { badArgument } from '../shared/requestErrors';
import { CLIENT_DEADLINE_MS, CLIENT_IDLE_MS, CLIENT_IN_FLIGHT_MAX } from './clientLimits';
import type {
  Appended,
  AppendManyOptions,
  AppendOptions,
  ConnectArguments,
  EntriesOptions,
  EntriesPage,
  EraseOptions,
  FollowOptions,
  HistoryOptions,
  NewLog,
  RequestOptions,
  ScanOptions,
  TrimOptions,
} from './contract';
import type { Erased, LogEntry, LogHistory, NodeInfo, Trimmed } from '../shared/contract';
import { DISPOSE } from './dispose';
import type { Events } from './eventContract';
import { EventClient } from './events/EventClient';
import { Locks } from './locks/Locks';
import { BusyNodes } from './nodes/BusyNodes';
import { Endpoints } from './nodes/Endpoints';
import { NodeRequests, postOf } from './nodes/NodeRequests';
import type { Codec, Pairs } from './pairContract';
import { GetQueue } from './pairs/GetQueue';
import { PairClient } from './pairs/PairClient';
import { PrefixCodec } from './pairs/PrefixCodec';
import { historyIn } from './reads/LogPages';
import { followLogs, readPage, scanLogs } from './reads/readers';
import { PAGE_LOGS_DEFAULT } from '../shared/limits';
import type { Transaction, TransactionOptions, TransactionResult } from './transactionContract';
import { Transactions } from './transactions/Transactions';
import { fetchTransport } from './transports/fetchTransport';
import { nodeTransport } from './transports/nodeTransport';

const TRIM = {
  doubt: {
    outcome: 'an earlier try may have trimmed the log, or may still do so',
    advice: 'it is safe to try again',
  },
  finalCode: 'STORE_FULL',
} as const;

/**
 * The nodes that have just answered more slowly than usual. All clients of a process share the list, because
 * a new client has no responses of its own to judge by.
 */
const busyNodes = new BusyNodes();

/**
 * The log of a cluster over HTTP, from any node that answers. Each call is retried until it succeeds, its
 * deadline passes or its signal ends it. An append is stored once, however often it is retried. The appends
 * that succeed are in the log in the order of their calls.
 */
export class LogClient {
  /** @internal */
  readonly calls: ClientCalls;
  /** @internal */
  readonly gets: GetQueue;
  /** @internal */
  readonly transactions: Transactions;
  /** @internal */
  readonly locks: Locks;

  /** Makes a client, as `connect` does. It sends nothing yet. @throws RequestError BAD_ARGUMENT */
  constructor(options: ConnectArguments);
  /**
   * @internal For the command-line programs and `startNode`, which send requests through a NodeRequests of
   * their own. Only with a `maker` do errors advise an option.
   */
  // oxlint-disable-next-line typescript/unified-signatures -- the build leaves this one out of the declarations
  constructor(options: ConnectArguments, requests: NodeRequests, maker?: ClientMaker);
  constructor(options: ConnectArguments, requests?: NodeRequests, maker: ClientMaker = null) {
    checkOptions('connect', options);
    const { token, session, fetch: fetcher, trimmedAsMissing } = options;
    const { deadline = CLIENT_DEADLINE_MS, idle = CLIENT_IDLE_MS, underWay = CLIENT_IN_FLIGHT_MAX } = options;
    if (!(deadline > 0) || !(idle > 0)) throw badArgument('deadline and idle must be numbers of ms above 0');
    if (!Number.isSafeInteger(underWay) || underWay < 1)
      throw wrongType('underWay must be a whole number of at least 1', underWay);
    if (session === '') throw badArgument('session must be a non-empty string');
    const endpoints = requests?.endpoints ?? new Endpoints(options.endpoints);
    const bearer = token === undefined ? undefined : headerText('token', token);
    const byFetch = fetchTransport(fetcher ?? ((input, init) => fetch(input, init)));
    const direct = fetcher == null ? nodeTransport(byFetch) : null;
    endpoints.mayNeedFetch = direct !== null && requests === undefined;
    const nodes = requests ?? new NodeRequests(endpoints, bearer, msOf(idle), direct ?? byFetch, busyNodes);
    let made: string | Promise<string> | undefined;
    const sessionOf = (): string | Promise<string> =>
      (made ??= session === undefined ? randomSession() : namedSession(session));
    const sender = new AppendSender(nodes, sessionOf);
    this.calls = new ClientCalls(nodes, sender, {
      deadline,
      underWay,
      session,
      trimmed: new TrimmedReads(trimmedAsMissing === true, requests === undefined ? 'connect' : maker),
    });
    this.gets = new GetQueue(this.calls);
    this.transactions = new Transactions(this.calls, this.gets);
    this.locks = new Locks(this.calls, this.gets);
  }

  /**
   * Appends a log. Resolves with the log when it is on the disks of a majority. Calls that come while a
   * request is in flight share the next one.
   *
   * @throws ConditionFailedError when `ifLast` or `ifKeyLast` does not hold; RequestError; the signal's
   * reason, after which the log may have been stored.
   */
  append(key: string, value: string, options: AppendOptions = {}): Promise<LogEntry> {
    return this.calls.append(key, value, options);
  }

  /**
   * Appends any number of logs, in their order. It takes them from their source only as fast as they are
   * stored. It is not atomic: it stops at the first failure, and the logs before that stay. Logs of other
   * programs may come between them.
   *
   * A failed call closes the iterator. To keep a stream open, pass
   * `stream.iterator({ destroyOnReturn: false })`. End an endless source before `close`, which waits for it.
   *
   * @throws AppendManyError, which says how many logs are stored; RequestError BAD_ARGUMENT before the first
   * log.
   */
  async appendMany(
    logs: Iterable<NewLog> | AsyncIterable<NewLog>,
    options: AppendManyOptions = {},
  ): Promise<Appended> {
    this.calls.check('appendMany', options);
    if (!isIterable(logs))
      throw wrongType('appendMany takes an array or another iterable of { key, value }', logs);
    const { deadline = this.calls.deadline, signal } = options;
    const many = new ManyAppends(this.calls.appends, (log, resolve, reject) => {
      const kv = pairWriteOf(log);
      checkOptions(kv === undefined ? 'a log of appendMany' : 'a put or delete of appendMany', log);
      const { key, idempotencyKey, nonce, ifLast, ifKeyLast, ifIndex, identity, ttlMs } = log;
      // A delete may omit its value.
      const value = kv === 'delete' ? ((log as Partial<NewLog>).value ?? '') : log.value;
      const since = log.since ?? ((idempotencyKey ?? nonce) === undefined ? undefined : options.since);
      return this.calls.appendOf(
        { key, value, kv },
        { idempotencyKey, nonce, since, ifLast, ifKeyLast, ifIndex, identity, ttlMs, deadline },
        resolve,
        reject,
      );
    });
    return this.calls.appendMany(options, () => many.run(logs, signal, this.calls.gone));
  }

  /**
   * The log with this index; null when a quorum confirmed that there is none.
   *
   * @throws TrimmedError when the log is trimmed; RequestError; the signal's reason.
   */
  async get(index: number, options: RequestOptions = {}): Promise<LogEntry | null> {
    this.calls.check('get', options);
    return this.calls.readLog(askedIndexOf(index), options);
  }

  /**
   * The last log of a key; null when a quorum confirmed that there is none.
   *
   * @throws TrimmedError if the log is trimmed and the key has no later log; RequestError; the signal's
   * reason. With `trimmedAsMissing` the result is null instead, and a key's events may lack their beginning.
   */
  async latest(key: string, options: RequestOptions = {}): Promise<LogEntry | null> {
    this.calls.check('latest', options);
    return this.calls.readLatest(key, options);
  }

  /**
   * Some logs of a key, the latest first. Pass `before: next` to get more.
   *
   * @throws TrimmedError as `latest` does, or if all logs before `before` are trimmed; RequestError; the
   * signal's reason.
   */
  async history(key: string, options: HistoryOptions = {}): Promise<LogHistory> {
    this.calls.check('history', options);
    const { limit = PAGE_LOGS_DEFAULT, before } = options;
    const below = before === undefined ? Infinity : wholeNumber('before', before);
    const range = before === undefined ? '' : `&before=${below}`;
    const path = keyPathOf(key, `limit=${wholeNumber('limit', limit)}${range}`);
    try {
      return await this.calls.request({ path }, options, (answer) => {
        if (before !== undefined) this.calls.cluster.checkIndexes(identityIn(answer.since));
        return historyIn(answer, below, this.calls.trimmed);
      });
    } catch (thrown) {
      throw atCaller(thrown, options.signal, key);
    }
  }

  /**
   * A page of logs, of all keys or of some. Pass `from: next` to get more.
   *
   * @throws TrimmedError when the log at `from` is trimmed; RequestError; the signal's reason.
   */
  entries(options: EntriesOptions = {}): Promise<EntriesPage> {
    return readPage(this.calls, options);
  }

  /**
   * Yields the selected logs in order from `from` on, up to `to` or the end of the log. That end is fixed
   * before the first log is yielded. No log is missing that was committed before the call. The deadline
   * counts for each request.
   *
   * @throws TrimmedError when the next log is trimmed; RequestError; the signal's reason.
   */
  scan(options: ScanOptions = {}): AsyncGenerator<LogEntry, void, undefined> {
    return scanLogs(this.calls, options);
  }

  /**
   * Removes the logs up to and including this index, on every node and for ever. It needs a token with the
   * scope admin. Resolves when the node that answers has done it. Repeating it does no harm. Pairs stay,
   * because they are copied first.
   *
   * @throws RequestError NOT_FOUND when there is no such log yet; CHANGE_REFUSED when a consumer needs some
   * of these logs, unless `force` is true; STORE_FULL when the copies of pairs do not fit; the signal's
   * reason. After the last two, some logs may be trimmed.
   */
  async trim(index: number, options: TrimOptions = {}): Promise<Trimmed> {
    this.calls.check('trim', options);
    if (typeof index !== 'number') throw wrongType('the index of a trim must be a number', index);
    const force = options.force === true || undefined;
    const request = { ...TRIM, ...postOf('/v1/trim', { index, force }, this.calls.cluster.identity) };
    return this.calls.request(request, options, (answer) => contentOf(answer, isTrimmed));
  }

  /**
   * Erases the values of a key's logs, or of those with a prefix, on every node and for ever. Later logs keep
   * theirs, and so does the present pair of a `key`. It needs a token with the scope admin. Resolves when
   * each member is done, blocked or unreachable, however long that takes. Each request has the deadline.
   *
   * @throws RequestError CHANGE_REFUSED when the prefix has a pair, or a member cannot erase; UNKNOWN_OUTCOME
   * or the signal's reason, after which the values may be erased.
   */
  erase(options: EraseOptions): Promise<Erased> {
    return eraseLogs(this.calls, options);
  }

  /** The state of the node that answers. @throws RequestError; the signal's reason. */
  async info(options: RequestOptions = {}): Promise<NodeInfo> {
    this.calls.check('info', options);
    return this.calls.read('/v1/info', options, isInfo);
  }

  /**
   * Returns the cluster's identity, which changes when the cluster is restored from a backup. Unlike `info`,
   * this call waits for a node that knows the identity. To keep an index across restarts, call it before you
   * read that index, and later pass the result as `identity`.
   *
   * @throws RequestError; the signal's reason.
   */
  async clusterIdentity(options: RequestOptions = {}): Promise<string> {
    this.calls.check('clusterIdentity', options);
    return this.calls.request({ path: '/v1/info' }, options, (answer) => {
      const { identity } = contentOf(answer, isInfo);
      if (identity == null) throw notJoined(answer.url);
      return identity;
    });
  }

  /**
   * Returns a text that records the log's present position: the `since` for an append with an
   * `idempotencyKey` or a `nonce`. Call it before the first try, keep the result with the data, and pass the
   * same `since` with each try. Then no retry stores the data again, even after a trim.
   *
   * @throws RequestError; the signal's reason.
   */
  async since(options: RequestOptions = {}): Promise<string> {
    this.calls.check('since', options);
    return this.calls.request(NO_APPENDS, options, sinceIn);
  }

  /**
   * Yields each selected log once and in order from `from` on, then new logs. It reconnects when nodes or
   * connections fail. It reads no more logs than the loop takes, and ends with its signal, with `return`, or
   * with `close`. From `'end'` it yields all appends that this client makes after the call.
   *
   * @throws TrimmedError when the next log is trimmed; RequestError when no node sends anything for
   * `deadline` ms, or a node refuses; POSITION_FOREIGN when the cluster's data were restored or removed, so
   * that the logs before the next one may differ.
   */
  follow(options: FollowOptions = {}): AsyncGenerator<LogEntry, void, undefined> {
    return followLogs(this.calls, options);
  }

  /**
   * Gives access to the key-value pairs whose keys begin with this prefix. Their values are strings, unless a
   * codec such as `JSON` is given. This call sends no request.
   *
   * @throws RequestError BAD_ARGUMENT
   */
  kv(...prefix: [] | [prefix: string]): Pairs;
  /** The key-value pairs under this prefix. The codec, such as `JSON`, converts their values. */
  kv<Value>(prefix: string, codec: Codec<Value>): Pairs<Value>;
  kv(...given: [prefix?: string, codec?: Codec<unknown>]): Pairs<unknown> {
    return new PairClient(this.calls, this.gets, this.locks, new PrefixCodec('kv', ...given));
  }

  /**
   * Gives access to the events whose keys begin with this prefix: the logs that are no put or delete. Their
   * values are strings, unless a codec such as `JSON` is given. This call sends no request.
   *
   * @throws RequestError BAD_ARGUMENT
   */
  events(...prefix: [] | [prefix: string]): Events;
  /** The events under this prefix. The codec, such as `JSON`, converts their values. */
  events<Value>(prefix: string, codec: Codec<Value>): Events<Value>;
  events(...given: [prefix?: string, codec?: Codec<unknown>]): Events<unknown> {
    return new EventClient(this.calls, this.gets, new PrefixCodec('events', ...given));
  }

  /**
   * Runs a function that reads and writes through `tx`. All its writes are stored, with consecutive indexes,
   * or none is. If a key that it has read changes before the commit, the function is called again, until the
   * deadline. So it must have no side effects.
   *
   * After a conflict, the client's transactions take turns on that key. If the turn is taken, a first run
   * reads at once. If it then writes, it is discarded, and a second run waits for its turn. A consumer's
   * handler waits in its first run.
   *
   * @throws the function's own error, and then nothing is stored; ConditionFailedError if keys kept changing
   * until the deadline; RequestError, with LOCK_LOST if the lock in `holding` is gone; the signal's reason,
   * after which the logs may have been stored.
   */
  transaction<Result>(
    work: (tx: Transaction) => Result | PromiseLike<Result>,
    options: TransactionOptions = {},
  ): Promise<TransactionResult<Result>> {
    return this.calls.transaction(options, (limit) => this.transactions.run(work, limit, options.holding));
  }

  /**
   * Closes the client, and ends each `follow` and `watch`. New calls fail with BAD_COMMAND, and so does a
   * running `scan`, `hold`, or `entries` with `wait`.
   *
   * `close` waits until each earlier `append`, `appendMany` and `transaction` has its result, and then
   * releases all locks. It never rejects, and may be called again.
   *
   * Before all that, it stops each `keepHolding` and consumer. The client takes calls until their work has
   * ended.
   */
  close(): Promise<void> {
    return this.locks.afterLoops(() => {
      this.gets.close();
      return this.calls.close();
    });
  }

  /** @internal Keeps the token and the queues out of a log record that has this client in it. */
  toJSON(): object {
    return {};
  }

  /** Closes the client at the end of an `await using`. */
  [DISPOSE](): Promise<void> {
    return this.close();
  }
}

/**
 * The `kv` of a log of `appendMany`, if it is `put` or `delete`. `checkOptions` refuses any other.
 */
function pairWriteOf(log: { readonly kv?: unknown } | null | undefined): LogEntry['kv'] {
  return log?.kv === 'put' || log?.kv === 'delete' ? log.kv : undefined;
}

function isIterable(logs: unknown): boolean {
  return (
    typeof logs === 'object' && logs !== null && (Symbol.iterator in logs || Symbol.asyncIterator in logs)
  );
}
