import { textOf, wrongType } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import { badArgument, RequestError } from '../clientErrors';
import type { LogEntry, RequestOptions } from '../contract';
import type { Codec, Pair, PairChange, Pairs, PutOptions, WatchOptions } from '../pairContract';
import { interruptible } from '../reads/readers';
import { describeCause } from '../transports/Transport';
import type { GetQueue } from './GetQueue';
import { PairPages } from './PairPages';
import { PairWatch } from './PairWatch';

type Changes = AsyncGenerator<PairChange<unknown>, void, undefined>;

/** `log.kv`. It applies the prefix and the codec. All below it has whole keys, and texts as values. */
export class PairClient implements Pairs<unknown> {
  /** @throws RequestError BAD_ARGUMENT */
  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly prefix: string,
    private readonly codec: Codec<unknown> | undefined,
  ) {
    if (typeof prefix !== 'string') throw wrongType('the prefix of kv must be a string', prefix);
    if (/\p{Surrogate}/u.test(prefix)) throw badArgument('the prefix of kv has half a surrogate pair');
    if (codec !== undefined && !isCodec(codec))
      throw badArgument('the codec of kv must have the functions parse and stringify, as JSON has');
  }

  async put(key: string, value: unknown, options: PutOptions = {}): Promise<LogEntry> {
    const whole = this.wholeKey(key);
    return await this.calls.append(whole, this.encode(whole, value), options, 'put');
  }

  async delete(key: string, options: PutOptions = {}): Promise<LogEntry> {
    return await this.calls.append(this.wholeKey(key), '', options, 'delete');
  }

  async get(key: string, options: RequestOptions = {}): Promise<Pair<unknown> | null> {
    this.calls.check('get', options);
    const pair = await this.gets.get(this.wholeKey(key), options);
    return pair && this.decode(pair);
  }

  async *list(options: RequestOptions = {}): AsyncGenerator<Pair<unknown>, void, undefined> {
    const { calls } = this;
    calls.check('list', options);
    const { signal, deadline = calls.deadline } = options;
    const stop = new AbortController();
    const pages = new PairPages(calls, { keyPrefix: this.prefix }, { deadline, signal: stop.signal });
    let after: string | null = null;
    do {
      // A program may drop a list between two pairs. So it is linked only while it waits for a node.
      const { pairs, next } = await calls.linked(stop, signal, () => pages.read(after));
      for (const pair of pairs) {
        calls.throwIfEnded(signal);
        yield this.decode(pair);
      }
      after = next;
    } while (after !== null);
  }

  watch(options: WatchOptions = {}): Changes {
    const stop = new AbortController();
    return interruptible(this.changes(options, stop), stop);
  }

  private async *changes(options: WatchOptions, stop: AbortController): Changes {
    const { calls, prefix } = this;
    calls.check('watch', options);
    const { key, deadline = calls.deadline } = options;
    // For earlier releases: null is no key either.
    const keys = key == null ? { keyPrefix: prefix } : { key: this.wholeKey(key) };
    const { signal } = stop;
    const unlink = calls.link(stop, options.signal);
    try {
      for await (const change of new PairWatch(calls, keys, { deadline, signal }).changes()) {
        if (signal.aborted) break;
        if (change.type === 'put') yield { type: 'put', ...this.decode(change) };
        else yield change.type === 'ready' ? change : { ...change, key: change.key.slice(prefix.length) };
      }
      calls.throwIfFailed(signal);
    } finally {
      unlink();
    }
  }

  private wholeKey(key: string): string {
    return this.prefix + textOf('key', key);
  }

  private encode(key: string, value: unknown): string {
    const { codec } = this;
    const text = codec === undefined ? value : namingKey('stringify', key, () => codec.stringify(value));
    if (typeof text === 'string') return text;
    const subject = `the value of ${JSON.stringify(key)}`;
    throw wrongType(
      codec === undefined
        ? `without a codec, as in kv(prefix, JSON), ${subject} must be a string`
        : `stringify must turn ${subject} into a string`,
      text,
    );
  }

  private decode({ key, value: text, index }: Pair): Pair<unknown> {
    const { codec } = this;
    const value = codec === undefined ? text : namingKey('parse', key, () => codec.parse(text));
    return { key: key.slice(this.prefix.length), value, index };
  }
}

function isCodec(codec: Partial<Codec<unknown>> | null): boolean {
  return typeof codec?.parse === 'function' && typeof codec.stringify === 'function';
}

/** Runs a function of a codec. @throws RequestError BAD_ARGUMENT, with the codec's error as its cause */
function namingKey(name: keyof Codec<unknown>, key: string, run: () => unknown): unknown {
  try {
    return run();
  } catch (cause) {
    const outcome = name === 'parse' ? 'put another value, or delete the pair' : 'nothing was sent';
    throw new RequestError(
      'BAD_ARGUMENT',
      `${name} refused the value of ${JSON.stringify(key)} (${describeCause(cause)}): ${outcome}`,
      { cause },
    );
  }
}
