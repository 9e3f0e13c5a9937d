import type { ClientCalls } from '../calls/ClientCalls';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import type { KeyOptions, RequestOptions } from '../contract';
import type { LogEntry } from '../../shared/contract';
import { pauseAfter } from '../nodes/Deadline';
import type { Pair, PairChange } from '../pairContract';
import { followTogether } from '../reads/readers';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { wait } from '../waits';
import { ttlOf } from './PrefixCodec';
import { PairPages } from './PairPages';

type Change = Exclude<PairChange, { type: 'ready' }>;

/**
 * One call of `watch`. It reads the pairs as of one index, and follows the log from there. After TRIMMED it
 * begins again. Reads are linearizable, and all of one cluster. So the watch never returns to an older state,
 * and a pair with the same index has the same value.
 */
export class PairWatch {
  private readonly pages: PairPages;
  /**
   * The index of each pair that was yielded to the caller, and not deleted since. The cluster limits their
   * number.
   */
  private readonly reported = new Map<string, number>();
  private hasBeenReady = false;

  constructor(
    private readonly calls: ClientCalls,
    private readonly keys: KeyOptions,
    private readonly request: Required<RequestOptions>,
  ) {
    this.pages = new PairPages(calls, keys, request);
  }

  /** Yields the items of the watch. Ends without an error when the signal is aborted. */
  async *changes(): AsyncGenerator<PairChange, void, undefined> {
    const { signal } = this.request;
    const hasEnded = (): boolean => signal.aborted;
    for (let trims = 0; !hasEnded(); trims++)
      try {
        const index = yield* this.catchUp();
        trims = 0;
        yield { type: 'ready', index };
        yield* this.changesAfter(index);
        return;
      } catch (thrown) {
        if (!(thrown instanceof TrimmedError || hasEnded())) throw thrown;
        await wait(pauseAfter(trims), signal);
      }
  }

  /**
   * Yields the changes between the pairs that the caller has got and the present ones. Returns the index as
   * of which the present ones were read.
   */
  private async *catchUp(): AsyncGenerator<PairChange, number, undefined> {
    const { pairs, index } = await this.readAll();
    const differences = this.differences(pairs, index);
    // A pair does not show which transaction wrote it. So all differences after a trim are yielded as one
    // group, which splits no transaction.
    yield* this.hasBeenReady ? this.together(differences) : differences;
    this.hasBeenReady = true;
    return index;
  }

  /** Yields the changes that turn the caller's pairs into `pairs`, which are as of `index`. */
  private *differences(pairs: ReadonlyMap<string, Pair>, index: number): Generator<Change> {
    for (const key of this.missingIn(pairs)) {
      this.reported.delete(key);
      yield { type: 'delete', key, index };
    }
    for (const pair of pairs.values()) if (this.reported.get(pair.key) !== pair.index) yield this.put(pair);
  }

  /** Marks each change but the last with `more`. */
  private *together(changes: Iterable<Change>): Generator<Change> {
    let held: Change | undefined;
    for (const change of changes) {
      if (held !== undefined) yield { ...held, more: true };
      held = change;
    }
    if (held !== undefined) yield held;
  }

  /** The keys of the pairs that the caller has got, and that `pairs` lacks. */
  missingIn(pairs: ReadonlyMap<string, Pair>): string[] {
    return [...this.reported.keys()].filter((key) => !pairs.has(key));
  }

  private async *changesAfter(last: number): AsyncGenerator<PairChange, void, undefined> {
    const { keys, request, pages } = this;
    const groups = followTogether(this.calls, {
      ...request,
      ...keys,
      from: last + 1,
      identity: pages.logs.cluster,
    });
    for await (const logs of groups) for (const change of this.together(this.changesIn(logs))) yield change;
  }

  private *changesIn(logs: readonly LogEntry[]): Generator<Change> {
    for (const entry of logs) {
      const { kv, log, index, expired } = entry;
      if (kv === 'put') yield this.put(pairOf(entry));
      else if (kv === 'delete' && this.reported.delete(log.key))
        yield { type: 'delete', key: log.key, index, ...(expired && { expired }) };
    }
  }

  private put(pair: Pair): Change {
    const { key, value, index } = pair;
    this.reported.set(key, index);
    return { type: 'put', key, value, index, ...ttlOf(pair) };
  }

  /**
   * Reads all pairs as of one index. Each page has its own index, so the logs between two pages are applied
   * to the earlier pairs.
   */
  private async readAll(): Promise<{ pairs: Map<string, Pair>; index: number }> {
    const pairs = new Map<string, Pair>();
    for (let page = await this.pages.read(); ;) {
      const { next, index } = page;
      for (const pair of page.pairs) pairs.set(pair.key, pair);
      if (next === null) return { pairs, index };
      page = await this.pages.read(next);
      await this.applyLogs(pairs, index + 1, page.index);
    }
  }

  private async applyLogs(pairs: Map<string, Pair>, first: number, last: number): Promise<void> {
    for (let from = first; from <= last;) {
      const { logs, next } = await this.pages.logs.read(from, last, PAGE_LOGS_MAX);
      for (const entry of logs)
        if (entry.kv === 'put') pairs.set(entry.log.key, pairOf(entry));
        else if (entry.kv === 'delete') pairs.delete(entry.log.key);
      if (next <= from)
        throw new RequestError(
          'POSITION_FOREIGN',
          `the pairs were read after log ${last}, which no longer exists: the cluster's data were restored or removed; watch again`,
        );
      from = next;
    }
  }
}

function pairOf(put: LogEntry): Pair {
  return { key: put.log.key, value: put.log.value.value, index: put.index, ...ttlOf(put) };
}
