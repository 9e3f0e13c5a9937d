import { RequestError } from '../../shared/requestErrors';
import type { ListOptions, Pair, PairChange } from '../pairContract';
import { awaitUnlessAborted } from '../waits';
import type { PrefixCodec } from './PrefixCodec';

type Change = Exclude<PairChange<unknown>, { type: 'ready' }>;

const SKIP_ADVICE = 'put another value, delete the pair, or pass onInvalid to go on without such values';

/** Decodes the pairs of one `list` or `watch`, and applies its `onInvalid`. */
export class ValidPairs {
  constructor(
    private readonly codec: PrefixCodec,
    private readonly onInvalid: ListOptions['onInvalid'],
  ) {}

  /**
   * Decodes a pair. With `onInvalid`, an error of the codec is returned, for {@link report}.
   *
   * @throws that error without `onInvalid`
   */
  decode(pair: Pair): Pair<unknown> | RequestError {
    if (!this.skipsInvalid) return this.codec.decode(pair, SKIP_ADVICE);
    try {
      return this.codec.decode(pair);
    } catch (thrown) {
      if (thrown instanceof RequestError) return thrown;
      throw thrown;
    }
  }

  /**
   * Calls `onInvalid`, and waits for its promise until the signal is aborted.
   *
   * @throws the error of `onInvalid`
   */
  async report({ key }: Pair, error: RequestError, signal: AbortSignal): Promise<void> {
    const { onInvalid, codec } = this;
    await awaitUnlessAborted(onInvalid?.(codec.shortKey(key), error), signal);
  }

  get skipsInvalid(): boolean {
    return this.onInvalid !== undefined;
  }

  /** Decodes an item of a watch without `onInvalid`. @throws RequestError BAD_ARGUMENT */
  decodeItem(item: PairChange): PairChange<unknown> {
    if (item.type === 'put') return { ...item, ...this.codec.decode(item, SKIP_ADVICE) };
    return item.type === 'ready' ? item : { ...item, key: this.codec.shortKey(item.key) };
  }

  /**
   * The items of a watch with `onInvalid`. They end when the signal is aborted.
   *
   * A change with `more` is held until the next valid one shows that it is not the last of its group. That
   * needs no request, since a watch has a whole group before it yields any of it.
   */
  async *onlyValid(
    items: AsyncIterable<PairChange>,
    signal: AbortSignal,
  ): AsyncGenerator<PairChange<unknown>> {
    // The keys, with their prefix, for which a value was yielded. The cluster limits their number.
    const yielded = new Set<string>();
    const hasEnded = (): boolean => signal.aborted;
    let held: Change | null = null;
    for await (const item of items) {
      if (hasEnded()) return;
      if (item.type === 'ready') {
        yield item;
        continue;
      }
      const { more, ...change } = item;
      const valid = await this.validChange(change, yielded, signal);
      if (valid !== null && held !== null) yield { ...held, more: true };
      held = valid ?? held;
      if (more === true || held === null || hasEnded()) continue;
      yield held;
      held = null;
    }
  }

  /**
   * Decodes a change. Returns null for an invalid put, and for the delete of a key that has only had invalid
   * puts.
   */
  private async validChange(
    change: Exclude<PairChange, { type: 'ready' }>,
    yielded: Set<string>,
    signal: AbortSignal,
  ): Promise<Change | null> {
    const { key } = change;
    if (change.type === 'delete')
      return yielded.delete(key) ? { ...change, key: this.codec.shortKey(key) } : null;
    const decoded = this.decode(change);
    if (decoded instanceof RequestError) {
      await this.report(change, decoded, signal);
      return null;
    }
    yielded.add(key);
    return { ...change, ...decoded };
  }
}
