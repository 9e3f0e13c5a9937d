import { once } from 'node:events';
import type { KeyOptions, StoredPages } from '../../api';
import { RecentValues } from '../../collections/RecentValues';
import { entryTransaction, type Entry } from '../../entry/Entry';
import { RequestError } from '../../shared/requestErrors';
import { FOLLOW_COMMENT_MS } from '../../limits/http';
import { waitAtMost } from '../../system/waitAtMost';
import { FOLLOW_SHARED_BYTES_MAX, FOLLOW_SHARED_PAGES_MAX } from '../../limits/reads';
import type { Release } from '../answers/MemoryBudget';
import { STREAMED, NDJSON_TYPE, SSE_TYPE } from '../answers/jsonAnswer';
import type { HttpExchange } from '../answers/HttpExchange';
import { JsonText } from '../answers/JsonText';
import { refuseReader, type KeepAlive } from '../answers/KeepAlives';
import { problemOf, type Problem } from '../answers/problemAnswer';
import type { RouteContext } from '../contract/Route';
import { checkSeen } from '../requests/position';
import { infoOrNull } from '../answers/QuorumWatch';

/**
 * The headers of the answer to a resuming reader wait until a leader confirms that the reader's last log
 * exists, but at most this many ms.
 */
export const FOLLOW_POSITION_MS = 1000;

/**
 * A stream with a filter sends the index at which to continue when it has skipped this many logs, and
 * otherwise instead of its keep-alives. So a reader that continues elsewhere repeats a few ms of scanning,
 * and thousands of idle readers cost few writes.
 */
export const FOLLOW_SKIPPED_MAX = 10_000;

/**
 * A live reader's stream is ended after this many checks in a row at which the node knows no leader. There is
 * a check every FOLLOW_COMMENT_MS. An election takes a fraction of that time, and another node may have newer
 * logs.
 */
const FOLLOW_CHECKS_WITHOUT_LEADER_MAX = 2;

/** The text of a page in one format. Its bytes are made when the first reader has memory for them. */
interface PageText {
  readonly json: JsonText;
  bytes: Buffer | null;
}

export interface StreamFormat {
  readonly contentType: string;
  /** The keep-alive text. It is sent first, and again while there are no new logs. */
  readonly comment: string;
  /** Sent instead of `comment` while the node knows no leader. New logs do not reach the node then. */
  readonly noLeader: string;
  /** The text before the JSON of the log with this index. */
  before(index: number): string;
  /** The text after the JSON of each log. */
  readonly after: string;
  /** Sent after skipped logs: the reader continues from this index. */
  position(next: number): string;
  /** The last text of the stream, sent when the node cannot continue. */
  problem(problem: Problem): string;
  /**
   * A cache of the texts of recent pages. Readers at the same position get the same page, and share its text.
   */
  readonly texts: RecentValues<readonly Entry[], PageText>;
}

/** Server-sent events. `id` is the log's index, from which a browser resumes. */
export const SSE: StreamFormat = {
  contentType: SSE_TYPE,
  comment: ':\n\n',
  noLeader: ': no leader\n\n',
  before: (index) => `id: ${index}\ndata: `,
  after: '\n\n',
  // A browser takes the id of an event without data, and reports no event.
  position: (next) => `id: ${next - 1}\n\n`,
  problem: (problem) => `event: problem\ndata: ${JSON.stringify(problem)}\n\n`,
  texts: new RecentValues(FOLLOW_SHARED_PAGES_MAX, FOLLOW_SHARED_BYTES_MAX),
};

/**
 * One line of JSON for each log. An empty line shows that the connection works. A line with `error` is the
 * last one.
 */
export const NDJSON: StreamFormat = {
  contentType: NDJSON_TYPE,
  comment: '\n',
  noLeader: '\n',
  before: () => '',
  after: '\n',
  position: (next) => `{"next":${next}}\n`,
  problem: ({ code, detail, floor }) =>
    `${JSON.stringify({ error: { code, message: detail, ...(floor === undefined ? {} : { floor }) } })}\n`,
  texts: new RecentValues(FOLLOW_SHARED_PAGES_MAX, FOLLOW_SHARED_BYTES_MAX),
};

/**
 * Sends the logs from an index on, and new ones as they are committed, as fast as the client reads them. For
 * a slow reader, the text of one page waits in memory.
 *
 * A trim does not end a filtered stream that waits for its next log, unless this node never received the
 * trimmed logs.
 */
export class FollowStream {
  /** Releases the memory that is reserved for the next page. */
  private release: Release | null = null;
  /** For each page that the socket has not written yet, the function that releases its memory. */
  private readonly unwritten = new Set<Release>();
  /** Length, in bytes, of a page's text for which there was no memory; otherwise 0. */
  private wanted = 0;
  private wroteAt = performance.now();
  /** The number of periodic checks in a row at which the node knew no leader. */
  private checksWithoutLeader = 0;
  /**
   * The index of the last log that a resuming reader says it has seen. It is set to 0 once that log is known
   * to exist in this cluster.
   */
  private seen = 0;
  private pages: StoredPages | null = null;
  /**
   * Index of the next log to read. While the stream waits for new logs, it is only as new as the last
   * `reportSkipped` of its pages.
   */
  private next = 1;
  /** The index from which the reader would continue. It is lower than `next` after skipped logs. */
  private readersNext = 1;
  /** If the last sent log belongs to a transaction: the index of that transaction's last log. Otherwise 0. */
  private runEnd = 0;
  private keepAlive: KeepAlive | null = null;
  /** The index of the next log to read when the last keep-alive of KeepAlives was due; 0 before the first. */
  private keptAliveAt = 0;

  constructor(
    private readonly exchange: HttpExchange,
    private readonly context: Pick<RouteContext, 'node' | 'readBytes' | 'keepAlives'>,
    private readonly format: StreamFormat,
    private readonly keys: KeyOptions = {},
  ) {}

  /**
   * Resolves when the client is gone, the server closes or the node cannot continue.
   *
   * @param seen index of a log that the reader says it has seen; 0: none.
   * @throws RequestError only before anything is sent, so that the answer can have the error's status.
   */
  async run(from: number, seen = 0): Promise<void> {
    const { signal, outgoing } = this.exchange;
    this.seen = seen;
    this.next = this.readersNext = from;
    const comments = setInterval(() => void this.comment(), FOLLOW_COMMENT_MS);
    this.keepAlive = this.context.keepAlives.start(this.exchange, this.keepAliveDue);
    this.exchange.onProbe = () => this.probeClient();
    // When a connection closes, Node.js may drop the callbacks of its last writes.
    this.exchange.holdUntilClosed(() => {
      for (const release of this.unwritten) release();
    });
    try {
      while (!signal.aborted) {
        await this.follow();
        await this.waitUntilWritable();
      }
      this.exchange.throwIfRefused();
      if (this.checksWithoutLeader >= FOLLOW_CHECKS_WITHOUT_LEADER_MAX) throw cutOff();
      if (!this.exchange.gone && !this.exchange.isHead) throw stops();
    } catch (thrown) {
      if (!outgoing.headersSent) throw thrown;
      this.reportProgress();
      if (!this.exchange.gone) this.write(this.format.problem(problemOf(thrown)));
    } finally {
      clearInterval(comments);
      this.keepAlive?.stop();
      this.release?.();
    }
    outgoing.end();
  }

  /** Sends logs until the socket's buffer is full, or until there is no memory for the next page. */
  private async follow(): Promise<void> {
    const { signal, outgoing } = this.exchange;
    const pages = this.context.node.storedLogs.follow({
      from: this.next,
      ...this.keys,
      // Our clients take a gap in a stream of all keys for a fault, and drop these logs themselves.
      withReserved: this.keepAlive !== null,
      signal,
      hasPlace: true,
      onSkip: this.skipped,
      onTrim: this.trimmed,
    });
    this.pages = pages;
    try {
      for (let page = await this.begin(pages.next()); page.done !== true; page = await pages.next()) {
        if (signal.aborted || !this.send(page.value)) break;
        this.sentTo(page.value.at(-1));
        // Leave the loop, so that the page's entries can be freed while the socket drains.
        if (outgoing.writableNeedDrain) break;
      }
    } finally {
      await pages.return();
    }
  }

  private sentTo(last: Entry | undefined): void {
    if (last === undefined) return;
    this.next = this.readersNext = last.logNumber + 1;
    this.runEnd = entryTransaction(last)?.last ?? 0;
  }

  /**
   * Records that logs of other keys were skipped. The index at which to continue is sent to the reader after
   * many of them, or when it passes the end of a transaction. A reader may hold back the logs of a
   * transaction until it knows that no more follow.
   */
  private readonly skipped = (next: number): void => {
    this.next = next;
    const passesRunEnd = this.readersNext <= this.runEnd && next > this.runEnd;
    if (passesRunEnd) this.sendPosition();
    else if (next - this.readersNext >= FOLLOW_SKIPPED_MAX) this.reportProgress();
  };

  /**
   * Sends the reader the index at which to continue, when a trim passes the last position that it got. With
   * its old position, a reader that has missed nothing would get TRIMMED at the next node.
   */
  private readonly trimmed = (floor: number): void => {
    if (this.readersNext <= floor) this.sendPosition();
  };

  /**
   * Sends a position that the reader needs only to continue. NDJSON of all keys skips just the logs under
   * `_mokka/`, and gets none, so that its lines are logs wherever they can be.
   */
  private reportProgress(): boolean {
    const isFiltered = (this.keys.key ?? this.keys.keyPrefix ?? '') !== '';
    return (isFiltered || this.format === SSE) && this.sendPosition();
  }

  /**
   * Sends the index at which to continue, if logs were skipped since the reader last got one. Returns whether
   * it did.
   */
  private sendPosition(): boolean {
    if (this.next === this.readersNext || !this.takesComments) return false;
    this.readersNext = this.next;
    this.write(this.format.position(this.next));
    return true;
  }

  /**
   * Sends the headers of the answer, and returns the first page. Before the headers it waits a moment for
   * errors, which can still have their own status then.
   */
  private async begin<Page>(first: Promise<Page>): Promise<Page> {
    const { outgoing } = this.exchange;
    if (outgoing.headersSent) return first;
    const isSeen = this.seen === 0 ? nextTurns() : this.verifySeen();
    await waitAtMost(FOLLOW_POSITION_MS, first, isSeen);
    this.exchange.throwIfRefused();
    const since = this.exchange.sinceHeader();
    outgoing.writeHead(200, {
      ...STREAMED,
      'content-type': this.format.contentType,
      ...since,
      ...this.keepAlive?.headers,
    });
    outgoing.write(this.format.comment);
    // The answer to HEAD ends after its headers.
    if (this.exchange.isHead) this.exchange.end();
    return first;
  }

  /** Sends a page. Returns false if there is no memory for it. */
  private send(page: readonly Entry[]): boolean {
    const text = textOf(page, this.format);
    const release = this.release ?? this.context.readBytes.tryTake(text.json.length);
    this.release = null;
    if (release === null) {
      this.wanted = text.json.length;
      return false;
    }
    if (this.exchange.gone) release();
    else {
      this.unwritten.add(release);
      this.write((text.bytes ??= text.json.toBytes()), () => {
        this.unwritten.delete(release);
        release();
      });
    }
    return true;
  }

  private write(text: string | Buffer, written?: () => void): void {
    this.wroteAt = performance.now();
    this.checksWithoutLeader = 0;
    // The log goes on after the one that the reader has seen, so there is nothing left to check.
    this.seen = 0;
    this.exchange.outgoing.write(text, written);
  }

  /** Waits until the reader has taken all that was sent, and until there is memory for the next log. */
  private async waitUntilWritable(): Promise<void> {
    const { outgoing, signal } = this.exchange;
    // The wait fails when the signal is aborted, or the connection breaks, which aborts it too.
    if (outgoing.writableNeedDrain) await once(outgoing, 'drain', { signal }).catch(() => undefined);
    if (this.wanted === 0) return;
    this.release = await this.context.readBytes.takeWhile(this.wanted, () => !signal.aborted);
    this.wanted = 0;
  }

  /**
   * Ends the stream if the log that the reader has seen does not exist. As long as no leader can confirm that
   * it is missing, the stream continues.
   */
  private async verifySeen(): Promise<void> {
    try {
      await checkSeen(this.context.node, this.seen);
      this.seen = 0;
    } catch (thrown) {
      if (thrown instanceof RequestError && thrown.code === 'POSITION_FOREIGN') this.exchange.refuse(thrown);
    }
  }

  /**
   * Whether a keep-alive text may be sent now. A reader that has stopped reading gets none, so that its
   * connection can time out.
   */
  private get takesComments(): boolean {
    const { outgoing, gone } = this.exchange;
    return outgoing.headersSent && !outgoing.writableNeedDrain && !outgoing.writableEnded && !gone;
  }

  /**
   * Sends one of the frequent keep-alives that the reader has requested. If the node can get no new logs, it
   * ends the stream instead, but only after the logs that the node has are sent.
   */
  private readonly keepAliveDue = (isServing: boolean): void => {
    if (!this.takesComments) return;
    this.pages?.reportSkipped?.();
    const isQuiet = this.next === this.keptAliveAt;
    this.keptAliveAt = this.next;
    if (isQuiet && !isServing) refuseReader(this.exchange);
    else if (!this.reportProgress()) this.probeClient();
  };

  private probeClient(): void {
    if (this.takesComments) this.exchange.outgoing.write(this.format.comment);
  }

  private async comment(): Promise<void> {
    if (this.seen > 0) void this.verifySeen();
    const { outgoing } = this.exchange;
    const isQuiet = (): boolean =>
      this.takesComments && performance.now() - this.wroteAt >= FOLLOW_COMMENT_MS / 2;
    if (!isQuiet()) return;
    const info = await infoOrNull(this.context.node);
    this.pages?.reportSkipped?.();
    if (!isQuiet()) return;
    this.checksWithoutLeader = info?.leader === null ? this.checksWithoutLeader + 1 : 0;
    if (this.checksWithoutLeader >= FOLLOW_CHECKS_WITHOUT_LEADER_MAX) this.exchange.end();
    else if (this.checksWithoutLeader > 0) outgoing.write(this.format.noLeader);
    else if (!this.reportProgress()) outgoing.write(this.format.comment);
  }
}

function textOf(page: readonly Entry[], format: StreamFormat): PageText {
  let text = format.texts.get(page);
  if (text === undefined) {
    const json = new JsonText();
    for (const entry of page) json.add(format.before(entry.logNumber)).addLog(entry).add(format.after);
    text = { json, bytes: null };
    format.texts.add(page, text, json.length);
  }
  return text;
}

function cutOff(): RequestError {
  return new RequestError(
    'NO_LEADER',
    'this node has had no leader for a while, and receives no new logs: continue at another node',
  );
}

function stops(): RequestError {
  return new RequestError('NODE_UNREACHABLE', 'this node is stopping: continue at another node');
}

/** Waits long enough for `follow` to begin, or to be refused. */
function nextTurns(): Promise<void> {
  return new Promise((resolve) => setImmediate(() => setImmediate(() => resolve())));
}
