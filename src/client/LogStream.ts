import { contentOf, parse, refusalOf, reportedError, unreachable } from './answers';
import { isEntry, isListedEntry } from './answerShapes';
import { Fault, RequestError } from './clientErrors';
import { CLIENT_ANSWER_LENGTH_MAX } from './clientLimits';
import type { LogEntry } from './contract';
import type { HttpRequest } from './HttpRequest';
import type { KeyFilter } from './KeyFilter';
import { faultOf, type NodeRequests } from './NodeRequests';
import type { Retries } from './Retries';

/** When a node ends the stream with one of these codes, another node may be able to go on. */
const RETRIED_ELSEWHERE = ['NO_LEADER', 'BUSY', 'NODE_UNREACHABLE', 'UNKNOWN_OUTCOME', 'HISTORIES_DIFFER'];

/** Where following begins. */
interface Position {
  /** Index of the next log. */
  readonly next: number;
  /** The cluster that the logs before `next` were read from; null: not known. */
  readonly identity: string | null;
}

/** A log, the position after skipped logs, or the error that ends the stream. */
type StreamLine = Partial<LogEntry> & { readonly next?: number; readonly error?: object };

interface Connection {
  readonly node: string;
  readonly exchange: HttpRequest;
  /** Number of pieces that came. */
  pieces: number;
}

/**
 * Yields the logs from an index on, then new logs, over one connection after another. Each connection begins after
 * the last log that the caller got, or that was skipped. Nothing is read until the caller requests the next log.
 */
export class LogStream {
  private connection: Connection | null = null;
  private text = '';
  private readFrom = 0;
  private next: number;
  /** The cluster that the logs are read from; null until a node has named it. */
  private identity: string | null;
  /** Whether the caller named the cluster. */
  private readonly isNamed: boolean;
  /** Whether `next` has moved since the start. */
  private hasMoved = false;
  /** The log before `next`; null if it was not received. */
  private last: Pick<LogEntry, 'index' | 'hash'> | null = null;

  constructor(
    private readonly requests: NodeRequests,
    private readonly retries: Retries,
    private readonly signal: AbortSignal | undefined,
    private readonly filter: KeyFilter,
    { next, identity }: Position,
    /** Whether no field of a log may be missing. */
    private readonly isStrict: boolean,
  ) {
    this.next = next;
    this.identity = identity;
    this.isNamed = identity !== null;
  }

  /** Returns the next log; null when the signal has ended the following. @throws RequestError */
  async take(): Promise<LogEntry | null> {
    for (;;) {
      if (this.ended) return null;
      const node = this.connection?.node ?? this.requests.endpoints.current;
      try {
        const line = this.line();
        if (line === null) await this.read();
        const entry = line === null || line === '' ? null : this.entryOf(line, node);
        if (entry !== null && this.filter.selects(entry)) return entry;
      } catch (thrown) {
        this.close();
        await this.recover(node, thrown);
      }
    }
  }

  private get ended(): boolean {
    return this.signal?.aborted === true;
  }

  /** Handles a fault like that of any request. When the signal ends the pause, that is no error. */
  private async recover(node: string, thrown: unknown): Promise<void> {
    try {
      await this.requests.afterFault(node, {}, thrown, this.retries, this.signal);
    } catch (end) {
      if (!this.ended) throw end;
    }
  }

  /** Releases the connection. */
  close(): void {
    this.connection?.exchange.close();
    this.connection = null;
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

  private async read(): Promise<void> {
    this.retries.begin();
    const connection = (this.connection ??= await this.connect());
    let piece: string | null;
    try {
      piece = await connection.exchange.read(this.requests.timeout(this.retries));
    } catch (thrown) {
      throw faultOf(connection.node, thrown);
    }
    if (piece === null) throw new Fault(unreachable(connection.node, 'it ended what it told'), false);
    this.text = this.text.slice(this.readFrom) + piece;
    this.readFrom = 0;
    if (this.text.length > CLIENT_ANSWER_LENGTH_MAX && !this.text.includes('\n'))
      throw new Fault(unreachable(connection.node, 'it sent a line longer than any log'), false);
    // The first piece comes at once, even from a node that can send no logs.
    if (++connection.pieces > 1) this.retries.succeeded();
  }

  private connect(): Promise<Connection> {
    return this.open(this.filter.query).catch((thrown: unknown) => {
      if (!this.filter.isUnknownTo(thrown)) throw thrown;
      return this.open('');
    });
  }

  private async open(query: string): Promise<Connection> {
    const path = `/v1/log?follow=ndjson&from=${this.next}${query}`;
    const { requests, retries, signal } = this;
    const isSeen = this.next > 1 && (this.isNamed || this.hasMoved);
    const headers = isSeen ? { 'last-event-id': String(this.next - 1) } : {};
    const { node, exchange, status, identity } = await requests.open({ path, headers }, retries, signal);
    if (status === 200) {
      try {
        await this.checkCluster(identity, node);
        return { node, exchange, pieces: 0 };
      } catch (thrown) {
        exchange.close();
        throw thrown;
      }
    }
    try {
      const text = await exchange.readAll(() => requests.timeout(retries));
      throw refusalOf({ status, text, since: null, url: node });
    } catch (thrown) {
      throw thrown instanceof RequestError ? thrown : faultOf(node, thrown);
    } finally {
      exchange.close();
    }
  }

  /**
   * Checks that a node's logs continue those that the caller got. The identity of a cluster changes when its data are
   * restored. If the caller did not name a cluster, following continues in the restored one, provided that it has the
   * last log that was received, and no later one was skipped.
   *
   * @throws RequestError POSITION_FOREIGN; Fault
   */
  private async checkCluster(identity: string | null, node: string): Promise<void> {
    const before = this.identity;
    if (identity === before) return;
    if (identity === null)
      throw new Fault(new RequestError('NO_LEADER', `${node} has not met its cluster yet`), false);
    const isOther = before !== null && (this.isNamed || (this.next > 1 && !(await this.isLastThere())));
    if (isOther)
      throw new RequestError(
        'POSITION_FOREIGN',
        `the logs before ${this.next} were read of the cluster ${before}, and ${node} is of ${identity}: its data were restored from a backup, or removed; look where the logs differ, and follow from there`,
      );
    this.identity = identity;
  }

  private async isLastThere(): Promise<boolean> {
    const { last, requests, retries, signal } = this;
    if (last === null) return false;
    const path = `/v1/log/${last.index}`;
    try {
      return await requests.request(
        { path },
        retries,
        signal,
        (answer) => contentOf(answer, isEntry).hash === last.hash,
      );
    } catch (thrown) {
      if (thrown instanceof RequestError && ['NOT_FOUND', 'TRIMMED'].includes(thrown.code)) return false;
      throw thrown;
    }
  }

  /** Moves on by a line. Returns its log; null if it only has a position. */
  private entryOf(line: string, node: string): LogEntry | null {
    const content = parse(line) as StreamLine | null;
    const reported = reportedError(content?.error ?? null, 'message');
    if (reported !== null)
      throw RETRIED_ELSEWHERE.includes(reported.code) ? new Fault(reported, false) : reported;
    const entry = content?.index === undefined ? null : (content as LogEntry);
    if (entry !== null && !(isListedEntry(entry, this.isStrict) && this.filter.canJudge(entry)))
      throw new Fault(unreachable(node, 'it sent a line that is no log'), false);
    const next = entry === null ? content?.next : entry.index + 1;
    if (!this.mayMoveTo(next, entry))
      throw new Fault(unreachable(node, `it told something else than log ${this.next}`), false);
    this.next = next;
    this.hasMoved = true;
    this.retries.succeeded();
    this.last = entry && { index: entry.index, hash: entry.hash };
    return entry;
  }

  /** Without a filter there are no gaps. With one, the stream only moves forwards. */
  private mayMoveTo(next: number | undefined, entry: LogEntry | null): next is number {
    if (this.filter.selectsAll) return entry?.index === this.next;
    return next !== undefined && Number.isSafeInteger(next) && next > this.next;
  }
}
