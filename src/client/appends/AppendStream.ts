import { CLIENT_STREAM_LOG_GROWTH_MAX } from '../clientLimits';
import type { LogEntry } from '../contract';
import { LineStream } from '../nodes/LineStream';
import type { NodeRequests } from '../nodes/NodeRequests';
import type { HttpRequest } from '../transports/HttpRequest';
import { linesOf, outcomeOfMany, requestForLines, type NamedWrite, type Outcome } from './appendRequests';

/**
 * An ordered request that stays open. All its logs share one `since`. That is fresh for as long as recent answers show that the log
 * has not grown much.
 */
export class AppendStream extends LineStream {
  /** The first entry that it has stored. */
  private first: Pick<LogEntry, 'index' | 'term'> | null = null;
  /** Whether its `since` or the role of its node may be out of date. */
  private isOutdated = false;

  /**
   * @param since that of its logs that have no other
   * @param skipsConflicts without it, its first conflict ends it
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
    const content = requestForLines(linesOf(logs, since), session, since, {
      staysOpen: true,
      skipsConflicts,
    });
    const outcome = outcomeOfMany(logs, await this.send(content, logs.length, ms), skipsConflicts);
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
