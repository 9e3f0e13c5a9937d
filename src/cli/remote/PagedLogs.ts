import type { EntriesOptions, LogClient, LogEntry, LogPage } from '../../client';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { lastIndex } from '../../client/reads/findIndex';
import { LIST_BYTES_MAX } from '../../limits/reads';
import { bytesOf, type LogSource } from '../../prompt/commands/logLists';

/**
 * Reads the logs of `list` and `tail` in pages. Each request may be answered by another node, after a failure
 * or behind a proxy. So it relies only on answers that are true for the whole cluster: a committed log, or a
 * quorum's confirmation that a log does not exist.
 */
export class PagedLogs implements LogSource {
  constructor(
    private readonly client: Pick<LogClient, 'info' | 'get'> & {
      entries(options: EntriesOptions): Promise<LogPage>;
    },
    private readonly signal: AbortSignal,
  ) {}

  async lastIndex(): Promise<number> {
    const { client, signal } = this;
    return lastIndex((await client.info({ signal })).committedIndex, (index) =>
      client.get(index, { signal }),
    );
  }

  async *upwards(from: number, count: number): AsyncGenerator<LogEntry | number> {
    for (let next = from, left = count; left > 0;) {
      const page = await this.page(next, left).catch((thrown: unknown) => {
        if (thrown instanceof TrimmedError && next > from) return null;
        throw thrown;
      });
      if (page === null) return;
      yield* page.logs;
      yield page.next - 1;
      if (page.upToDate) return;
      next = page.next;
      left -= page.logs.length;
    }
  }

  /**
   * Yields logs from an index backwards. Pages only go forwards, so it reads ranges and reverses them. A
   * range with more than a list may have is halved, so that few logs are read in vain. After a range with
   * only hidden logs, the next one is twice as long.
   */
  async *downwards(from: number, count: number): AsyncGenerator<LogEntry> {
    let lowest = 1;
    let size = count;
    for (let last = from; last >= lowest;) {
      const first = Math.max(lowest, last - size + 1);
      try {
        const logs = await this.range(first, last, count);
        if (logs === null) size = Math.ceil((last - first + 1) / 2);
        else {
          yield* logs.reverse();
          last = first - 1;
          if (logs.length === 0) size *= 2;
        }
      } catch (thrown) {
        if (!(thrown instanceof TrimmedError)) throw thrown;
        lowest = Math.max(first, thrown.floor) + 1;
      }
    }
  }

  /**
   * Reads the committed logs from `first` to `last`; null if they fill a list before the last page.
   */
  private async range(first: number, last: number, count: number): Promise<LogEntry[] | null> {
    const logs: LogEntry[] = [];
    let bytes = 0;
    for (let next = first; next <= last;) {
      if (bytes > LIST_BYTES_MAX || logs.length >= count) return null;
      const page = await this.page(next, Math.min(count, last - next + 1));
      if (page.next <= next) throw lostLog(next);
      logs.push(...page.logs.filter(({ index }) => index <= last));
      for (const entry of page.logs) bytes += bytesOf(entry);
      next = page.next;
    }
    return logs;
  }

  private page(from: number, limit: number): Promise<LogPage> {
    return this.client.entries({ from, limit, signal: this.signal });
  }
}

function lostLog(index: number): RequestError {
  return new RequestError(
    'POSITION_FOREIGN',
    `log ${index} was there a moment ago, and is missing now: the data were restored, or the addresses belong to different clusters; check --url, and try again`,
  );
}
