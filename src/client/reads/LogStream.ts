import {
  answerOf,
  contentOf,
  identityIn,
  isTemporary,
  notJoined,
  refusalOf,
  reportedError,
  unreachable,
} from '../answers/answers';
import { parse } from '../../shared/shapes';
import { isEntry } from '../answers/answerShapes';
import type { TrimmedReads } from '../calls/TrimmedReads';
import { ForbiddenKeyError, RequestError, TrimmedError } from '../../shared/requestErrors';
import { Fault } from '../clientErrors';
import { CLIENT_ANSWER_LENGTH_MAX } from '../clientLimits';
import type { LogEntry } from '../../shared/contract';
import { AnswerTimes } from '../nodes/AnswerTimes';
import type { Deadline } from '../nodes/Deadline';
import { KEEP_ALIVE, type NodeRequests } from '../nodes/NodeRequests';
import { HttpRequest } from '../transports/HttpRequest';
import { NOTHING } from '../waits';
import type { KeyFilter } from './KeyFilter';

/**
 * The longest silence of a healthy stream, ms. It counts if a response lacks the header Mokka-Keep-Alive,
 * as behind a proxy that drops or hides it.
 */
const CLIENT_KEEP_ALIVE_MS_MAX = 15_000;

/** Where following begins. */
interface Position {
  /** Index of the next log. */
  readonly next: number;
  /** The cluster that the logs before `next` were read from; null: not known. */
  readonly identity: string | null;
  /** Whether the program has given `next`. Without an identity, it is of the client's first cluster. */
  readonly hasIndex?: boolean;
  /** Only if the caller gave no `from`: says where to begin if `next` is trimmed. */
  readonly trimmed?: TrimmedReads | null;
}

/** A log, the position after skipped logs, or the error that ends the stream. */
type StreamLine = Partial<LogEntry> & { readonly next?: number; readonly error?: object };

/**
 * Yields the logs from an index on, then new logs, over one connection after another. Each connection begins
 * after the last log that the caller got, or that was skipped. Nothing is read until the caller requests the
 * next log.
 */
export class LogStream {
  /** Called before each wait for a node, when all logs that have arrived were taken. */
  onWait = NOTHING;
  private connection: HttpRequest | null = null;
  /** How many chunks the present connection has delivered. */
  private pieces = 0;
  /** Whether no node has sent anything since the last fault. Only then does the deadline of `follow` run. */
  private isFailing = false;
  private readonly times = new AnswerTimes();
  private text = '';
  private readFrom = 0;
  private next: number;
  /** The cluster that the logs are read from; null until a node has named it. */
  private identity: string | null;
  /** Whether the caller gave the option `identity`. */
  private readonly isNamed: boolean;
  /** Whether `next` has moved since the start. */
  private hasMoved = false;
  /** The `trimmed` of the position; null after a lost connection, on which the reader may have waited. */
  private trimmed: TrimmedReads | null;
  /** How often a trim has moved the start. */
  private restarts = 0;
  /** The log before `next`; null if it was not received. */
  private last: Pick<LogEntry, 'index' | 'hash'> | null = null;
  /**
   * A log that was read ahead, and showed that the transaction before it is complete. The caller has not got
   * it yet.
   */
  private ahead: LogEntry | null = null;

  constructor(
    private readonly requests: NodeRequests,
    private readonly deadline: Deadline,
    private readonly signal: AbortSignal | undefined,
    private readonly filter: KeyFilter,
    { next, identity, hasIndex = false, trimmed = null }: Position,
  ) {
    this.next = next;
    this.identity = identity ?? (hasIndex ? requests.endpoints.cluster.identity : null);
    this.isNamed = identity !== null;
    this.trimmed = trimmed;
  }

  /**
   * Returns the next log, with the other selected logs of its transaction; null when the signal has ended the
   * following. After an error, the caller has no part of a transaction.
   *
   * @throws RequestError
   */
  async takeTogether(): Promise<LogEntry[] | null> {
    const first = this.ahead ?? (await this.take());
    this.ahead = null;
    if (first === null) return null;
    const logs = [first];
    for (const last = first.transaction?.last ?? 0; this.next <= last;) {
      const entry = await this.take(last);
      if (this.ended) return null;
      if (entry === null || entry.index > last) this.ahead = entry;
      else logs.push(entry);
    }
    return logs;
  }

  /**
   * Returns the next log; null when the signal has ended the following, or the position has passed `last`.
   *
   * @throws RequestError
   */
  async take(last = Infinity): Promise<LogEntry | null> {
    for (;;) {
      if (this.ended || this.next > last) return null;
      try {
        const line = this.line();
        if (line === null) await this.read();
        const entry = line === null || line === '' ? null : this.entryOf(line, this.connection?.node ?? '');
        if (entry !== null && this.filter.selects(entry)) return entry;
      } catch (thrown) {
        if (!this.beginAgain(thrown)) await this.recover(thrown);
      }
    }
  }

  /** The index of the first log that {@link take} has neither returned nor skipped. */
  get position(): number {
    return this.next;
  }

  private get ended(): boolean {
    return this.signal?.aborted === true;
  }

  /**
   * Moves the start behind the floor, if the error is TRIMMED and nothing was read yet. Returns whether it
   * did. A busy node sends that error only after the status 200.
   *
   * @throws TrimmedError
   */
  private beginAgain(thrown: unknown): boolean {
    if (!(thrown instanceof TrimmedError) || this.trimmed === null || this.hasMoved || this.ended)
      return false;
    this.close();
    this.next = this.trimmed.nextStart(thrown, ++this.restarts);
    return true;
  }

  /**
   * Handles a fault like that of any request. When the caller's signal aborts the pause before the retry,
   * that is no error.
   */
  private async recover(thrown: unknown): Promise<void> {
    const { connection, deadline } = this;
    if (connection !== null && thrown instanceof Fault && !this.ended)
      this.requests.endpoints.failed(connection.node, thrown);
    this.lose();
    try {
      await deadline.pause(thrown, this.requests.endpoints.retryAfter());
    } catch (end) {
      if (!this.ended) throw end;
    }
  }

  /**
   * Gives up the connection. The deadline for reconnecting counts from when the connection fell silent, not
   * counting any time in which this process was suspended.
   */
  private lose(): void {
    if (this.connection !== null && !this.isFailing) this.deadline.restart(this.connection.timedOutMs);
    if (this.connection !== null) this.trimmed = null;
    this.isFailing = true;
    this.close();
  }

  /** Releases the connection. */
  close(): void {
    this.connection?.close();
    this.connection = null;
    this.pieces = 0;
    this.text = '';
    this.readFrom = 0;
  }

  /** The next complete line of the text received so far; null: there is none. */
  private line(): string | null {
    const end = this.text.indexOf('\n', this.readFrom);
    if (end < 0) return null;
    const line = this.text.slice(this.readFrom, end);
    this.readFrom = end + 1;
    return line;
  }

  /** Waits for the next chunk of the response, or for a new connection. */
  private async read(): Promise<void> {
    const { requests, deadline, connection, times } = this;
    this.onWait();
    if (!this.isFailing) deadline.restart();
    const rest = this.text.slice(this.readFrom);
    const result = await requests.failOver<HttpRequest | string | null>(
      connection ?? requests.newRequest(this.signal),
      {
        times,
        length: rest.length,
        attempt: (request) =>
          request === connection
            ? request.read(Math.min(requests.idle, request.quietMs + deadline.left))
            : this.connect(request),
      },
    );
    if (result instanceof HttpRequest) {
      if (connection !== null) this.lose();
      this.connection = result;
      await this.checkCluster(identityIn(result.head?.header('mokka-since') ?? null), result.node);
    } else this.add(rest, result, connection?.node ?? '');
  }

  private add(rest: string, piece: string | null, node: string): void {
    if (piece === null) throw new Fault(unreachable(node, 'it ended the stream'), false);
    this.text = rest + piece;
    this.readFrom = 0;
    if (this.text.length > CLIENT_ANSWER_LENGTH_MAX && !this.text.includes('\n'))
      throw new Fault(unreachable(node, 'it sent a line longer than any log'), false);
    // The first chunk does not count as a recovery: it comes at once, even from a node that can send no logs.
    if (++this.pieces === 1) return;
    this.isFailing = false;
    if (piece.trim() === '') this.deadline.succeeded();
  }

  private async connect(request: HttpRequest): Promise<HttpRequest> {
    const { requests, deadline } = this;
    const path = `/v1/log?follow=ndjson&from=${this.next}${this.filter.query}`;
    const isSeen = this.next > 1 && (this.isNamed || this.hasMoved);
    const headers = { ...KEEP_ALIVE, ...(isSeen && { 'last-event-id': String(this.next - 1) }) };
    const head = await requests.begin(request, { path, headers }, requests.timeout(deadline));
    if (head.status === 200) {
      request.quietMs ||= CLIENT_KEEP_ALIVE_MS_MAX;
      return request;
    }
    throw refusalOf(answerOf(request.node, head, await request.readAll(() => requests.timeout(deadline))));
  }

  /**
   * Checks that a node's logs continue those that the caller got. The identity of a cluster changes when its
   * data are restored. If the caller did not name a cluster, following continues in the restored one,
   * provided that it has the last log that was received, and no later one was skipped.
   *
   * @throws RequestError POSITION_FOREIGN; Fault
   */
  private async checkCluster(identity: string | null, node: string): Promise<void> {
    const before = this.identity;
    if (identity === before) return;
    if (identity === null) throw notJoined(node);
    const isOther = before !== null && (this.isNamed || (this.next > 1 && !(await this.isLastThere())));
    if (isOther)
      throw new RequestError(
        'POSITION_FOREIGN',
        `the logs before ${this.next} were read from the cluster ${before}, and ${node} belongs to ${identity}: its data were restored from a backup, or removed; find where the logs differ, and follow from there`,
      );
    this.identity = identity;
  }

  private async isLastThere(): Promise<boolean> {
    const { last, requests, deadline, signal } = this;
    if (last === null) return false;
    const path = `/v1/log/${last.index}`;
    try {
      return await requests.request(
        { path },
        deadline,
        signal,
        (answer) => contentOf(answer, isEntry).hash === last.hash,
      );
    } catch (thrown) {
      if (thrown instanceof ForbiddenKeyError) return false;
      if (thrown instanceof RequestError && ['NOT_FOUND', 'TRIMMED'].includes(thrown.code)) return false;
      throw thrown;
    }
  }

  /**
   * Parses a line, and advances the position. Returns the line's log; null if the line only has a position.
   */
  private entryOf(line: string, node: string): LogEntry | null {
    const content: StreamLine | null = parse(line);
    const reported = reportedError(content?.error ?? null, 'message');
    if (reported !== null) throw isTemporary(reported) ? new Fault(reported, false) : reported;
    const entry = content?.index === undefined ? null : (content as LogEntry);
    if (entry !== null && !isEntry(entry))
      throw new Fault(unreachable(node, 'it sent a line that is not a log'), false);
    const next = entry === null ? content?.next : entry.index + 1;
    if (!this.mayMoveTo(next, entry))
      throw new Fault(unreachable(node, `it sent something other than log ${this.next}`), false);
    this.next = next;
    this.hasMoved = true;
    this.isFailing = false;
    this.deadline.succeeded();
    this.last = entry && { index: entry.index, hash: entry.hash };
    return entry;
  }

  /**
   * Whether a line continues the stream. Without a filter there must be no gap. With a filter the position
   * must only advance.
   */
  private mayMoveTo(next: number | undefined, entry: LogEntry | null): next is number {
    if (this.filter.selectsAll) return entry?.index === this.next;
    return next !== undefined && Number.isSafeInteger(next) && next > this.next;
  }
}
