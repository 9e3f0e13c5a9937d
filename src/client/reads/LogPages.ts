import { contentOf, identityIn, refusalOf, unreachable, type NodeAnswer } from '../answers/answers';
import { isHistory, isPage, type PageAnswer } from '../answers/answerShapes';
import { identityOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import type { TrimmedReads } from '../calls/TrimmedReads';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import type { RequestOptions, FollowOptions } from '../contract';
import type { KeyOptions, LogHistory, LogPage } from '../../shared/contract';
import type { RequestContent } from '../nodes/NodeRequests';
import { PAGE_WAIT_S_MAX } from '../../shared/limits';
import { KeyFilter } from './KeyFilter';

/**
 * How often a page is requested while its `next` does not advance. A node sends such a page if a log is
 * committed just while it reads. The next page then has that log.
 */
const STALLED_PAGES_MAX = 3;

/** The pages of one call. They all come from the same cluster. */
export class LogPages {
  /** The cluster of the pages so far; null until a node has named it. Only this class sets it. */
  cluster: string | null = null;
  /** The node of the last page; empty before the first. */
  private url = '';
  private readonly filter: KeyFilter;
  /** The identity that the caller requires of the cluster; null: none. */
  private readonly identity: string | null;

  /** @throws RequestError BAD_ARGUMENT */
  constructor(
    private readonly calls: ClientCalls,
    selection: KeyOptions & Pick<FollowOptions, 'identity'>,
    private readonly options: RequestOptions,
    /** Whether the program has given an index. Without an identity, that is of the client's first cluster. */
    private readonly hasIndex = false,
  ) {
    this.identity = identityOf(selection.identity);
    this.filter = new KeyFilter(selection);
  }

  /**
   * Returns a page that ends at `to` or before. If it has no log, waits up to `wait` ms for one.
   *
   * @throws RequestError
   */
  async read(from: number, to: number, limit: number, wait = 0): Promise<LogPage> {
    if (from > to) return { logs: [], next: from, upToDate: true };
    const endsAt = performance.now() + wait;
    // A node sends nothing while it waits, so one request must end well before it counts as idle.
    const secondsMax = Math.min(PAGE_WAIT_S_MAX, Math.max(1, Math.floor(this.calls.requests.idle / 2000)));
    // A node does not know `to`, and would wait for a log of the key beyond it. So then the first request
    // does not wait.
    for (let next = from, left = to === Infinity ? wait : 0; ;) {
      const seconds = Math.min(secondsMax, Math.ceil(left / 1000));
      const page = await this.moved(next, Math.min(limit, to - next + 1), seconds);
      if (page.next > to)
        return { logs: page.logs.filter(({ index }) => index <= to), next: to + 1, upToDate: true };
      left = endsAt - performance.now();
      if (page.logs.length > 0 || left <= 0) return page;
      next = page.next;
    }
  }

  /**
   * Returns the first page of a call without `from`, as {@link read} does. Once a node has sent a page, even
   * an empty one, a trim has overtaken the reader.
   */
  async readFromStart(to: number, limit: number, wait = 0): Promise<LogPage> {
    const endsAt = performance.now() + wait;
    // This request must not wait. A trim during its wait would look like one from before the call.
    const waitsLater = wait > 0 && this.calls.trimmed.areMissing;
    const page = await this.firstPage(to, limit, waitsLater ? 0 : wait);
    const left = endsAt - performance.now();
    return waitsLater && page.logs.length === 0 && left > 0 ? this.read(page.next, to, limit, left) : page;
  }

  private async firstPage(to: number, limit: number, wait: number): Promise<LogPage> {
    for (let from = 1, tries = 1; ; tries++) {
      try {
        return await this.read(from, to, limit, wait);
      } catch (thrown) {
        const isOfNode = thrown instanceof TrimmedError && thrown !== this.options.signal?.reason;
        if (!isOfNode || this.url !== '' || to <= thrown.floor) throw thrown;
        from = this.calls.trimmed.nextStart(thrown, tries);
      }
    }
  }

  private async moved(from: number, limit: number, seconds: number): Promise<LogPage> {
    for (let tries = 0; tries < STALLED_PAGES_MAX; tries++) {
      const page = await this.selected(from, limit, seconds);
      if (page.upToDate || page.next > from) return page;
    }
    throw stalled(this.url, from);
  }

  private async selected(from: number, limit: number, seconds: number): Promise<LogPage> {
    const { filter } = this;
    const page = await this.request(`from=${from}&limit=${limit}${filter.query}`, seconds);
    const logs = page.logs.filter((entry) => filter.selects(entry));
    return { logs, next: page.next, upToDate: page.upToDate ?? false };
  }

  private request(query: string, seconds: number): Promise<PageAnswer> {
    const identity = this.identity === null ? '' : `&identity=${this.identity}`;
    return this.calls.request(pageRequest(`/v1/log?${query}${identity}`, seconds), this.options, (answer) => {
      if (this.hasIndex && this.identity === null) this.calls.cluster.checkIndexes(identityIn(answer.since));
      const page = contentOf(answer, isPage);
      this.url = answer.url;
      this.checkCluster(answer);
      return page;
    });
  }

  /** @throws RequestError POSITION_FOREIGN if the answer is of another cluster than the earlier ones */
  checkCluster({ since }: NodeAnswer): void {
    const identity = identityIn(since);
    this.cluster ??= identity;
    if (identity !== null && identity !== this.cluster)
      throw new RequestError(
        'POSITION_FOREIGN',
        `the earlier pages came from the cluster ${this.cluster ?? ''}, and this one from ${identity}: its data were restored from a backup, or removed; read again from the beginning`,
      );
  }
}

/**
 * The request for a page, which may be a long poll. Each try reads the request's getters anew, and so waits
 * only for the time that is left.
 */
function pageRequest(path: string, seconds: number): RequestContent {
  const begunAt = performance.now();
  const secondsLeft = (): number => Math.max(0, seconds - Math.floor((performance.now() - begunAt) / 1000));
  return {
    get path() {
      const left = secondsLeft();
      return left === 0 ? path : `${path}&wait=${left}`;
    },
    get waitMs() {
      return 1000 * secondsLeft();
    },
  };
}

/**
 * Reads a page of a key's history. It is refused unless its `next` is below `before`.
 *
 * @throws RequestError or Fault
 */
export function historyIn(answer: NodeAnswer, before: number, trimmed: TrimmedReads): LogHistory {
  const refusal = answer.status >= 400 ? refusalOf(answer) : null;
  // If no log before `before` exists, the caller has given a trimmed position.
  if (refusal instanceof TrimmedError && before > refusal.floor + 1) {
    trimmed.checkMissing(refusal);
    return { logs: [], next: null, floor: refusal.floor };
  }
  const history = contentOf(answer, isHistory);
  if (history.next !== null && history.next >= before) throw stalled(answer.url, before);
  return history;
}

function stalled(url: string, index: number): RequestError {
  return unreachable(
    url,
    `its pages do not advance past log ${index}: check that it is a node, and that no proxy drops or ignores the query`,
  );
}
