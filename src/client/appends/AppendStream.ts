import { CLIENT_STREAM_LOG_GROWTH_MAX } from '../clientLimits';
import type { LogEntry } from '../../shared/contract';
import { LineStream } from '../nodes/LineStream';
import type { NodeRequests, RequestContent } from '../nodes/NodeRequests';
import type { HttpRequest } from '../transports/HttpRequest';
import { linesOf, outcomeOfMany, requestForLines, type NamedWrite, type Outcome } from './appendRequests';

/**
 * A request for ordered appends that stays open. Its logs share one `since`, which counts as fresh while
 * recent responses show that the log has not grown much.
 */
export class AppendStream extends LineStream {
  /** The last entry of the stream's first batch. The log's growth is measured from it. */
  private first: Pick<LogEntry, 'index' | 'term'> | null = null;
  /** Whether the stream's `since`, or the role of its node, may be out of date. */
  private isOutdated = false;

  /**
   * @param since the `since` of the logs that have none of their own
   * @param skipsConflicts whether the stream continues after a conflict
   */
  constructor(
    requests: NodeRequests,
    request: HttpRequest,
    readonly since: string,
    readonly skipsConflicts: boolean,
  ) {
    super(requests, request);
  }

  override isFresh(keepOpenMs: number): boolean {
    return !this.isOutdated && super.isFresh(keepOpenMs);
  }

  /** Sends a batch, and reads its answers. @throws Fault */
  async append(logs: readonly NamedWrite[], session: string, ms: number): Promise<Outcome> {
    const { since, skipsConflicts } = this;
    const body = linesOf(logs, since);
    const opening = (): RequestContent =>
      requestForLines(body, session, since, { staysOpen: true, skipsConflicts });
    const outcome = outcomeOfMany(logs, await this.send(body, opening, logs.length, ms), skipsConflicts);
    const last = outcome.results.at(-1);
    const entry = Array.isArray(last) ? last.at(-1) : last;
    if (entry !== undefined && !(entry instanceof Error)) this.stored(entry);
    return outcome;
  }

  private stored({ index, term }: LogEntry): void {
    const first = (this.first ??= { index, term });
    this.isOutdated = term !== first.term || index - first.index >= CLIENT_STREAM_LOG_GROWTH_MAX;
  }
}
