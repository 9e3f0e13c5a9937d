import { contentOf, identityIn, type NodeAnswer } from '../answers/answers';
import { isEntry } from '../answers/answerShapes';
import type { Shape } from '../../shared/shapes';
import { commitOf, type Append, type AppendState } from '../appends/Append';
import { AppendQueue } from '../appends/AppendQueue';
import type { LogContent, NamedLog } from '../appends/appendRequests';
import type { AppendSender } from '../appends/AppendSender';
import {
  headerText,
  idempotencyKeyOf,
  identityOf,
  keyPathOf,
  msOf,
  textOf,
  ttlMsOf,
  wholeNumber,
} from '../arguments/checkArguments';
import { checkOptions, type Call } from '../arguments/checkOptions';
import { randomSession } from '../arguments/sessions';
import { badArgument, RequestError, TrimmedError } from '../../shared/requestErrors';
import { CLIENT_WAITING_MAX } from '../clientLimits';
import type { AppendOptions, RequestOptions } from '../contract';
import type { LogEntry } from '../../shared/contract';
import { Deadline } from '../nodes/Deadline';
import { FirstCluster } from '../nodes/FirstCluster';
import type { NodeRequests, RequestContent } from '../nodes/NodeRequests';
import type { PutOptions } from '../pairContract';
import type { TimeLimit } from '../WaitingCalls';
import { NOTHING, onAbort, onTimeout, type Cancel } from '../waits';
import { atCaller } from '../atCaller';
import { RequestSlots, tooManyWait } from './RequestSlots';
import { isInFunction, nestedWrite } from './runningFunction';
import type { TrimmedReads } from './TrimmedReads';

/**
 * Long polls that may begin within CLIENT_POLL_START_MS. Thousands of new connections at once would delay a
 * leader's heartbeats.
 */
const CLIENT_POLL_STARTS_MAX = 64;

/** How long a new long poll counts towards CLIENT_POLL_STARTS_MAX, ms. */
const CLIENT_POLL_START_MS = 100;

type WriteOptions = AppendOptions & PutOptions;

/** The checked options of `connect`. */
interface CallSettings {
  readonly deadline: number;
  readonly underWay: number;
  readonly session: string | undefined;
  readonly trimmed: TrimmedReads;
}

/** Why an embedded node closes its client, `node.log`. */
interface NodeEnd {
  /** The error of new calls and of cancelled reads. */
  readonly error: RequestError;
  /** Whether a running `follow` throws `error` too, instead of just ending. */
  readonly failsFollow: boolean;
}

/** Queues and limits the calls of one client. It has all that is private to a LogClient. */
export class ClientCalls {
  readonly appends: AppendQueue;
  readonly deadline: number;
  readonly trimmed: TrimmedReads;
  /** A slot for each request in flight, except appends, streams and long polls. */
  readonly slots: RequestSlots;
  readonly cluster: FirstCluster;
  /**
   * Releases all locks, as the last step of `close`. It runs after the last transaction, which may need a
   * lock. It may be called again.
   */
  releaseLocks = (): Promise<void> | void => undefined;
  private readonly pollStarts = new RequestSlots(CLIENT_POLL_STARTS_MAX);
  private lastSequence = 0;
  /**
   * The number of `append`, `transaction` and `appendMany` calls without a result. An `appendMany` counts
   * once, and limits its own logs.
   */
  private waitingAppends = 0;
  /** New appends wait here, in order, while a reader with `from: 'end'` searches for the end of the log. */
  private readonly gate = new RequestSlots(1, endNotFound);
  private readonly closing = new AbortController();
  /** The result of `close`; null before its call. */
  private closed: Promise<void> | null = null;
  private onLastAppend = NOTHING;
  private nodeEnd: NodeEnd | null = null;
  private readonly givingUp = new AbortController();

  constructor(
    readonly requests: NodeRequests,
    private readonly sender: AppendSender,
    private readonly settings: CallSettings,
  ) {
    this.appends = new AppendQueue(requests.endpoints, sender);
    this.cluster = requests.endpoints.cluster;
    this.deadline = settings.deadline;
    this.trimmed = settings.trimmed;
    this.slots = new RequestSlots(settings.underWay);
  }

  /** Checks that a call may begin. @throws RequestError BAD_COMMAND after `close`; BAD_ARGUMENT */
  check(call: Call, options: unknown): void {
    if (this.closed !== null) throw this.nodeEnd?.error ?? closedError('nothing was sent');
    checkOptions(call, options);
  }

  close(nodeEnd: NodeEnd | null = null): Promise<void> {
    if (this.closed === null) this.nodeEnd = nodeEnd;
    this.closed ??= new Promise((resolve) => (this.onLastAppend = () => resolve(this.releaseLocks())));
    this.sender.close();
    this.closing.abort(nodeEnd?.error ?? closedError('the call was cancelled'));
    if (this.waitingAppends === 0) this.onLastAppend();
    return this.closed;
  }

  /**
   * Ends the calls that are left after {@link close}. One that may have taken effect gets UNKNOWN_OUTCOME.
   */
  giveUp(error: RequestError): void {
    this.appends.failAll(error);
    this.givingUp.abort(error);
  }

  /**
   * Aborted by {@link giveUp}, when the embedded node of `node.log` has ended for good. The reason is the
   * error for calls.
   */
  get gone(): AbortSignal {
    return this.givingUp.signal;
  }

  /** @throws the error of a failed embedded node, if that failure has aborted this signal of a `follow` */
  throwIfFailed({ reason }: AbortSignal): void {
    if (this.nodeEnd?.failsFollow === true && reason === this.nodeEnd.error) throw this.nodeEnd.error;
  }

  /**
   * Aborts `stop` when the caller's signal is aborted, or the client is closed. That also removes both
   * listeners, because a paused `follow` may never be resumed to remove them.
   */
  link(stop: AbortController, signal: AbortSignal | undefined): Cancel {
    const unlink = (): void => cancels.forEach((cancel) => cancel());
    const cancels = [signal, this.closing.signal].map((each) => {
      if (each?.aborted === true) stop.abort(each.reason);
      return onAbort(each, () => {
        unlink();
        stop.abort(each?.reason);
      });
    });
    return unlink;
  }

  /** Runs a read. Meanwhile `stop` is aborted if the caller's signal is, or if the client is closed. */
  async linked<T>(
    stop: AbortController,
    signal: AbortSignal | undefined,
    read: () => Promise<T>,
  ): Promise<T> {
    const unlink = this.link(stop, signal);
    return read().finally(unlink);
  }

  /** @throws the abort reason, if the caller's signal is aborted or the client is closed */
  throwIfEnded(signal: AbortSignal | undefined): void {
    signal?.throwIfAborted();
    this.closing.signal.throwIfAborted();
  }

  append(key: string, value: string, options: AppendOptions, kv?: LogEntry['kv']): Promise<LogEntry> {
    return new Promise((resolve, reject) => {
      this.check(kv ?? 'append', options);
      options.signal?.throwIfAborted();
      this.checkWaiting();
      const stored = (entry: LogEntry): void => {
        resolve(entry);
        this.appendEnded();
      };
      const refuse: Append['reject'] = reject;
      const failed = (reason: unknown): void => {
        const refused = Promise.resolve().then(() => {
          refuse(atCaller(reason, options.signal, key));
          this.appendEnded();
        });
        // `resolve` comes too late to have an effect. But it leads V8 from that callback to the caller.
        void refused.then(resolve as () => void);
      };
      const append = this.appendOf({ key, value, kv }, options, stored, failed);
      this.waitingAppends++;
      this.add(append);
    });
  }

  /** Runs a call of `transaction`. `close` waits for it. */
  transaction<T>(options: RequestOptions, run: (limit: TimeLimit) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.check('transaction', options);
      const { deadline = this.deadline, signal } = options;
      signal?.throwIfAborted();
      this.checkWaiting();
      const limit = { deadline, endsAt: performance.now() + msOf(deadline), signal: signal ?? undefined };
      this.waitingAppends++;
      void run(limit)
        .then(resolve, reject)
        .then(() => this.appendEnded());
    });
  }

  /**
   * Stores the logs of one attempt of a transaction, under a new id.
   *
   * @param conditions the fields of the request's JSON other than `logs`
   */
  commit(logs: readonly LogContent[], conditions: object, limit: TimeLimit): Promise<LogEntry[]> {
    return new Promise((resolve, reject) => {
      this.gone.throwIfAborted();
      limit.signal?.throwIfAborted();
      const sequence = ++this.lastSequence;
      // With the option `session` of `connect`, the program chooses the nonces, so the commit gets a random
      // idempotency key instead.
      const idempotencyKey =
        this.settings.session === undefined ? undefined : randomSession() + randomSession();
      this.add(commitOf(logs, conditions, { sequence, idempotencyKey }, limit, resolve, reject));
    });
  }

  private checkWaiting(): void {
    if (this.waitingAppends >= this.settings.underWay + CLIENT_WAITING_MAX) throw tooManyWait();
  }

  private add(append: Append): void {
    if (this.gate.isIdle) this.appends.add(append);
    else this.addLater(append).catch(append.reject);
  }

  /** Runs a call of `appendMany`. If its signal is aborted, `run` reports that. */
  async appendMany<T>(
    { deadline = this.deadline, signal }: RequestOptions,
    run: () => Promise<T>,
  ): Promise<T> {
    this.waitingAppends++;
    try {
      if (!this.gate.isIdle)
        await this.inTurn(deadline, signal, NOTHING).catch((thrown: unknown) => {
          if (signal?.aborted !== true) throw thrown;
        });
      return await run();
    } finally {
      this.appendEnded();
    }
  }

  /**
   * Holds later appends back until a search for the end of the log is over. So their logs come after that
   * end.
   */
  beforeAppends(search: Promise<number>): Promise<number> {
    this.inTurn(Infinity, undefined, () => search).catch(NOTHING);
    return search;
  }

  private addLater(append: Append): Promise<void> {
    // The append gets a new sequence number. These numbers must rise along the queue, and a running
    // `appendMany` may have added logs meanwhile.
    const add = (): void => {
      this.gone.throwIfAborted();
      this.appends.add({ ...append, sequence: ++this.lastSequence });
    };
    return this.inTurn(append.endsAt - performance.now(), append.signal, add);
  }

  private async inTurn(
    deadline: number,
    signal: AbortSignal | undefined,
    step: () => unknown,
  ): Promise<void> {
    await this.gate.take(msOf(deadline), signal);
    try {
      signal?.throwIfAborted();
      await step();
    } finally {
      this.gate.end();
    }
  }

  private appendEnded(): void {
    if (--this.waitingAppends === 0) this.onLastAppend();
  }

  /** Reads one log; null if there is none. @param isOwn whether the client has found that index itself */
  async readLog(index: number, options: RequestOptions, isOwn = false): Promise<LogEntry | null> {
    try {
      return await this.request({ path: `/v1/log/${index}` }, options, (answer) => {
        if (!isOwn) this.cluster.checkIndexes(identityIn(answer.since));
        return logIn(answer);
      });
    } catch (thrown) {
      throw atCaller(thrown, options.signal);
    }
  }

  /** Reads the last log of a key; null if there is none. An error names the key. */
  async readLatest(key: string, options: RequestOptions): Promise<LogEntry | null> {
    const path = keyPathOf(key);
    try {
      return await this.request({ path }, options, (answer) => latestIn(answer, this.trimmed));
    } catch (thrown) {
      throw atCaller(thrown, options.signal, key);
    }
  }

  read<T>(path: string, options: RequestOptions, shape: Shape<T>): Promise<T> {
    return this.request({ path }, options, (answer) => contentOf(answer, shape));
  }

  /** Sends a request within the remaining deadline of a call that has begun earlier. */
  requestWithin<T>(content: RequestContent, limit: TimeLimit, read: (answer: NodeAnswer) => T): Promise<T> {
    const { deadline, endsAt } = limit;
    const spentMs = endsAt === Infinity ? 0 : performance.now() - (endsAt - msOf(deadline));
    return this.request(content, limit, read, spentMs);
  }

  /**
   * Waits for a slot, and retries a request until `read` accepts a response.
   *
   * @param spentMs the part of the deadline that has passed already
   */
  async request<T>(
    content: RequestContent,
    {
      deadline: given = this.deadline,
      signal,
    }: { readonly deadline?: number; readonly signal?: AbortSignal | undefined },
    read: (answer: NodeAnswer) => T,
    spentMs = 0,
  ): Promise<T> {
    const { waitMs = 0 } = content;
    const ms = msOf(given) + waitMs;
    const deadline = new Deadline(ms, signal, this.gone);
    if (spentMs > 0) deadline.restart(spentMs);
    // A long poll has a slot only for its start, or idle readers would hold up other calls. Nodes limit the
    // number of long polls and streams themselves.
    let slots: RequestSlots | null = waitMs > 0 ? this.pollStarts : this.slots;
    await slots.take(ms - spentMs, signal);
    const release = (): void => {
      slots?.end();
      slots = null;
    };
    const cancel = waitMs > 0 ? onTimeout(CLIENT_POLL_START_MS, release) : NOTHING;
    try {
      return await this.requests.request(content, deadline, signal, read);
    } finally {
      cancel();
      release();
    }
  }

  /**
   * Checks the arguments of an append, and makes its queue item with an id.
   *
   * @throws RequestError BAD_ARGUMENT
   */
  appendOf(
    { key, value, kv }: LogContent,
    options: { readonly [Name in keyof WriteOptions]: WriteOptions[Name] | undefined },
    resolve: Append['resolve'],
    reject: Append['reject'],
  ): NamedLog & AppendState {
    const { idempotencyKey, nonce, since, ifLast, ifKeyLast, signal, deadline = this.deadline } = options;
    this.checkName(idempotencyKey !== undefined, nonce !== undefined, since !== undefined);
    if (idempotencyKey === undefined && nonce === undefined && isInFunction(this)) throw nestedWrite();
    const sequence = ++this.lastSequence;
    return {
      key: textOf('key', key),
      value: textOf('value', value),
      idempotencyKey: idempotencyKey === undefined ? undefined : idempotencyKeyOf(idempotencyKey),
      nonce: idempotencyKey === undefined ? wholeNumber('nonce', nonce ?? sequence) : 0,
      since: since === undefined ? undefined : headerText('since', since),
      keepsSince: since !== undefined,
      ifLast: ifLast === undefined ? undefined : wholeNumber('ifLast', ifLast),
      ifKeyLast: ifKeyLast === undefined ? undefined : wholeNumber('ifKeyLast', ifKeyLast),
      kv,
      ttlMs: kv === 'put' ? ttlMsOf(options.ttlMs) : undefined,
      ifIndex:
        kv === undefined || options.ifIndex === undefined
          ? undefined
          : wholeNumber('ifIndex', options.ifIndex),
      identity: identityOf(options.identity) ?? undefined,
      sequence,
      deadline,
      endsAt: performance.now() + msOf(deadline),
      signal: signal ?? undefined,
      isInDoubt: false,
      hasEnded: false,
      resolve,
      reject: ifKeyLast === 0 ? this.explainingTrim(reject, signal) : reject,
    };
  }

  /** The `reject` of an append with `ifKeyLast: 0`. */
  private explainingTrim(reject: Append['reject'], signal: AbortSignal | undefined): Append['reject'] {
    return (reason) => {
      const isTrimmed = reason instanceof TrimmedError && reason !== signal?.reason;
      reject(isTrimmed ? this.trimmed.errorOfFirstLog(reason) : reason);
    };
  }

  private checkName(hasKey: boolean, hasNonce: boolean, hasSince: boolean): void {
    const isNamed = this.settings.session !== undefined;
    if (hasKey && hasNonce) throw badArgument('give an idempotencyKey or a nonce, not both');
    if (hasKey || (isNamed === hasNonce && isNamed === hasSince)) return;
    throw badArgument(
      isNamed
        ? 'an append in a named session needs both nonce and since'
        : hasNonce
          ? 'nonce needs the session option of connect'
          : 'since needs an idempotencyKey: pass both with every try of the append',
    );
  }
}

/** The log in an answer; null if the node has none. @throws RequestError or Fault */
function logIn(answer: NodeAnswer): LogEntry | null {
  try {
    return contentOf(answer, isEntry);
  } catch (thrown) {
    if (thrown instanceof RequestError && thrown.code === 'NOT_FOUND') return null;
    throw thrown;
  }
}

/** The last log of a key in an answer; null if it is missing. @throws RequestError or Fault */
function latestIn(answer: NodeAnswer, trimmed: TrimmedReads): LogEntry | null {
  try {
    return logIn(answer);
  } catch (thrown) {
    if (!(thrown instanceof TrimmedError)) throw thrown;
    trimmed.checkMissing(thrown);
    return null;
  }
}

function endNotFound(ms: number): RequestError {
  return new RequestError('BUSY', {
    cause: `this write has waited ${Math.round(ms)} ms for a reader or consumer with from: 'end' to find the end of the log`,
    outcome: 'nothing was sent',
    advice: 'check the endpoints, and that a majority of the nodes runs',
  });
}

function closedError(outcome: string): RequestError {
  return new RequestError('BAD_COMMAND', {
    cause: 'the client is closed',
    outcome,
    advice: 'connect makes a new one',
  });
}
