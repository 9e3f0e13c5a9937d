import { lockMsOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import type { LogEntry, RequestOptions } from '../contract';
import type { HeldLock, LockPut } from '../locks/HeldLock';
import type { HoldOptions, Lock, Pair, PairChange, Pairs, PutOptions, WatchOptions } from '../pairContract';
import { interruptible } from '../reads/readers';
import type { GetQueue } from './GetQueue';
import type { PairCodec } from './PairCodec';
import { PairPages } from './PairPages';
import { PairWatch } from './PairWatch';

type Changes = AsyncGenerator<PairChange<unknown>, void, undefined>;

/** `log.kv`. */
export class PairClient implements Pairs<unknown> {
  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly locks: { hold(put: LockPut, options: HoldOptions): Promise<HeldLock> },
    private readonly codec: PairCodec,
  ) {}

  async put(key: string, value: unknown, options: PutOptions = {}): Promise<LogEntry> {
    const whole = this.codec.wholeKey(key);
    return await this.calls.append(whole, this.codec.encode(whole, value), options, 'put');
  }

  async delete(key: string, options: PutOptions = {}): Promise<LogEntry> {
    return await this.calls.append(this.codec.wholeKey(key), '', options, 'delete');
  }

  async get(key: string, options: RequestOptions = {}): Promise<Pair<unknown> | null> {
    this.calls.check('get', options);
    const pair = await this.gets.get(this.codec.wholeKey(key), options);
    return pair && this.codec.decode(pair);
  }

  async hold(key: string, value: unknown, options: HoldOptions): Promise<Lock> {
    const { codec } = this;
    this.calls.check('hold', options);
    const whole = codec.wholeKey(key);
    const put = { key: whole, value: codec.encode(whole, value), ttlMs: lockMsOf(options.ttlMs) };
    return (await this.locks.hold(put, options)).forCaller(whole.slice(codec.prefix.length));
  }

  async *list(options: RequestOptions = {}): AsyncGenerator<Pair<unknown>, void, undefined> {
    const { calls } = this;
    calls.check('list', options);
    const { signal, deadline = calls.deadline } = options;
    const stop = new AbortController();
    const pages = new PairPages(calls, { keyPrefix: this.codec.prefix }, { deadline, signal: stop.signal });
    let after: string | null = null;
    do {
      // A program may drop a list between two pairs. So it is linked only while it waits for a node.
      const { pairs, next } = await calls.linked(stop, signal, () => pages.read(after));
      for (const pair of pairs) {
        calls.throwIfEnded(signal);
        yield this.codec.decode(pair);
      }
      after = next;
    } while (after !== null);
  }

  watch(options: WatchOptions = {}): Changes {
    const stop = new AbortController();
    return interruptible(this.changes(options, stop), stop);
  }

  private async *changes(options: WatchOptions, stop: AbortController): Changes {
    const { calls } = this;
    const { prefix } = this.codec;
    calls.check('watch', options);
    const { key, deadline = calls.deadline } = options;
    // For earlier releases: null is no key either.
    const keys = key == null ? { keyPrefix: prefix } : { key: this.codec.wholeKey(key) };
    const { signal } = stop;
    const unlink = calls.link(stop, options.signal);
    try {
      for await (const change of new PairWatch(calls, keys, { deadline, signal }).changes()) {
        if (signal.aborted) break;
        if (change.type === 'put') yield { ...change, ...this.codec.decode(change) };
        else yield change.type === 'ready' ? change : { ...change, key: change.key.slice(prefix.length) };
      }
      calls.throwIfFailed(signal);
    } finally {
      unlink();
    }
  }
}
