import { contentOf, noAnswer } from '../answers/answers';
import { isPairPage } from '../answers/answerShapes';
import type { ClientCalls } from '../calls/ClientCalls';
import type { RequestOptions } from '../contract';
import type { KeyOptions, PairPage } from '../../shared/contract';
import { KeyFilter } from '../reads/KeyFilter';
import { LogPages } from '../reads/LogPages';
import { PAGE_LOGS_MAX } from '../../shared/limits';

/** The pages of pairs of one call. They all come from the same cluster. */
export class PairPages {
  /** Reads the logs of the selected keys, from the same cluster as the pairs. */
  readonly logs: LogPages;
  private readonly filter: KeyFilter;

  /** @throws RequestError BAD_ARGUMENT */
  constructor(
    private readonly calls: ClientCalls,
    keys: KeyOptions,
    private readonly request: RequestOptions,
  ) {
    this.filter = new KeyFilter(keys);
    this.logs = new LogPages(calls, keys, request);
  }

  /**
   * Reads one page.
   *
   * @param after the key after which the page begins: the previous page's `next`, or null for the first page
   * @throws RequestError; the signal's reason.
   */
  async read(after: string | null = null, limit = PAGE_LOGS_MAX): Promise<PairPage> {
    const { filter } = this;
    const path = `/v1/kv?limit=${limit}${filter.query}${after === null ? '' : `&after=${encodeURIComponent(after)}`}`;
    return this.calls.request({ path }, this.request, (answer) => {
      const page = contentOf(answer, isPairPage);
      // A proxy may have dropped the query.
      if (page.pairs.some(({ key }) => key === after || !filter.selectsKey(key))) throw noAnswer(answer);
      if (page.next !== null && page.pairs.length === 0) throw noAnswer(answer);
      this.logs.checkCluster(answer);
      return { ...page, pairs: page.pairs.filter(({ key }) => !filter.isHidden(key)) };
    });
  }
}
