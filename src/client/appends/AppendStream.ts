import { answerOf } from '../answers/answers';
import {
  CLIENT_ANSWER_LENGTH_MAX,
  CLIENT_LATE_MS,
  CLIENT_SINCE_MS,
  CLIENT_STREAM_LOG_GROWTH_MAX,
} from '../clientLimits';
import type { LogEntry } from '../contract';
import type { NodeRequests } from '../nodes/NodeRequests';
import type { HttpRequest } from '../transports/HttpRequest';
import { linesOf, outcomeOfMany, requestForLines, type NamedLog, type Outcome } from './appendRequests';

/**
 * An ordered request that stays open, and takes one batch after the other. For a single log, a new request costs a third of the
 * whole time.
 *
 * All its logs share one `since`. That is fresh for as long as recent answers show that the log has not grown much.
 */
export class AppendStream {
  private readonly openedAt = performance.now();
  private answeredAt = this.openedAt;
  /** The first entry that it has stored. */
  private first: Pick<LogEntry, 'index' | 'term'> | null = null;
  /** Whether its `since` or the role of its node may be out of date. */
  private isOutdated = false;

  /** @param since that of its logs that have no other */
  constructor(
    private readonly requests: NodeRequests,
    readonly request: HttpRequest,
    readonly since: string,
  ) {}

  /** Whether it may take another batch. Between two batches, a node sends something only to end the stream. */
  get isFresh(): boolean {
    const { request } = this;
    const now = performance.now();
    const { keepOpenMs } = this.requests.endpoints.stateOf(request.node);
    const isOld = now - this.openedAt >= keepOpenMs || now - this.answeredAt >= CLIENT_SINCE_MS;
    return !isOld && !this.isOutdated && !request.isReadable;
  }

  /** Sends a batch, and reads its answers. @throws Fault */
  async send(logs: readonly NamedLog[], session: string, ms: number): Promise<Outcome> {
    const { requests, request, since } = this;
    const body = linesOf(logs, since);
    if (request.head !== null) request.write(body);
    const head =
      request.head ??
      (await requests.begin(request, requestForLines(body, session, since, { staysOpen: true }), ms));
    const outcome = outcomeOfMany(
      logs,
      answerOf(request.node, head, await readLines(request, logs.length, ms)),
    );
    const last = outcome.results.at(-1);
    if (last !== undefined && !(last instanceof Error)) this.stored(last);
    return outcome;
  }

  /** Ends the request. Its connection is kept for the next one, unless the end of the answer is late. */
  close(): void {
    const { request } = this;
    const close = (): void => request.close();
    request.write(null);
    request.readAll(() => CLIENT_LATE_MS).then(close, close);
  }

  private stored({ index, term }: LogEntry): void {
    const first = (this.first ??= { index, term });
    this.isOutdated = term !== first.term || index - first.index >= CLIENT_STREAM_LOG_GROWTH_MAX;
    this.answeredAt = performance.now();
  }
}

/** Reads this many lines, or up to the end of the answer. */
async function readLines(request: HttpRequest, count: number, ms: number): Promise<string> {
  let text = '';
  for (let lines = 0; lines < count && text.length <= CLIENT_ANSWER_LENGTH_MAX;) {
    const piece = await request.read(ms);
    if (piece === null) break;
    for (let at = piece.indexOf('\n'); at >= 0; at = piece.indexOf('\n', at + 1)) lines++;
    text += piece;
  }
  return text;
}
