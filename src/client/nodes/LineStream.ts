import { answerOf, type NodeAnswer } from '../answers/answers';
import { CLIENT_ANSWER_LENGTH_MAX, CLIENT_LATE_MS, CLIENT_SINCE_MS } from '../clientLimits';
import type { HttpRequest } from '../transports/HttpRequest';
import { inBackground, NOTHING } from '../waits';
import type { NodeRequests, RequestContent } from './NodeRequests';

/**
 * A request that stays open, and takes one batch of NDJSON lines after the other. For a single call, a new
 * request costs a third of the whole time or more.
 */
export class LineStream {
  private readonly openedAt = performance.now();
  private answeredAt = this.openedAt;
  private cancelClose = NOTHING;
  private isClosed = false;

  constructor(
    private readonly requests: NodeRequests,
    readonly request: HttpRequest,
  ) {}

  /**
   * Whether the stream may take another batch. Between two batches, a node sends something only to end the
   * stream.
   *
   * @param keepOpenMs how long the node lets a request stay open, by its last Mokka-Keep-Open header
   */
  isFresh(keepOpenMs: number): boolean {
    const { request } = this;
    const now = performance.now();
    const isOld = now - this.openedAt >= keepOpenMs || now - this.answeredAt >= CLIENT_SINCE_MS;
    return (
      !isOld && !this.isClosed && !request.isReadable && request.node === this.requests.endpoints.current
    );
  }

  /**
   * Sends a batch of lines, and reads `count` lines of the response, or up to its end.
   *
   * @param opening makes the request for these lines. Only the first batch needs it.
   * @throws Fault
   */
  async send(body: string, opening: () => RequestContent, count: number, ms: number): Promise<NodeAnswer> {
    const { request } = this;
    if (request.head !== null) request.write(body);
    const head = request.head ?? (await this.requests.begin(request, opening(), ms));
    let text = '';
    for (let lines = 0; lines < count && text.length <= CLIENT_ANSWER_LENGTH_MAX;) {
      const piece = await request.read(ms);
      if (piece === null) break;
      for (let at = piece.indexOf('\n'); at >= 0; at = piece.indexOf('\n', at + 1)) lines++;
      text += piece;
    }
    this.answeredAt = performance.now();
    return answerOf(request.node, head, text);
  }

  /**
   * Call it when no batch follows at once. The request stays open for a moment, but does not keep the process
   * alive.
   */
  pause(): void {
    this.request.unref();
    this.cancelClose();
    this.cancelClose = inBackground(CLIENT_SINCE_MS, () => this.close());
  }

  /** Cancels the closing that {@link pause} has scheduled, because a batch will follow. */
  resume(): void {
    this.cancelClose();
    this.cancelClose = NOTHING;
  }

  /**
   * Ends the request. Its connection is kept for the next one, if the node answers soon. It may be called
   * again.
   */
  close(): void {
    const { request } = this;
    if (this.isClosed) return;
    this.isClosed = true;
    this.cancelClose();
    const close = (): void => request.close();
    request.write(null);
    request.readAll(() => CLIENT_LATE_MS).then(close, close);
  }
}
