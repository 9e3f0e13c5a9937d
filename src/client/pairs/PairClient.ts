import { boundOf, checkKey, lockMsOf, wrongType } from '../arguments/checkArguments';
import { atCaller } from '../atCaller';
import type { ClientCalls } from '../calls/ClientCalls';
import { RequestError } from '../../shared/requestErrors';
import type { RequestOptions } from '../contract';
import type { LogEntry } from '../../shared/contract';
import type { HeldLock, LockPut, LoopWork } from '../locks/HeldLock';
import type {
  HoldOptions,
  KeepHoldingOptions,
  ListOptions,
  Lock,
  Pair,
  PairChange,
  Pairs,
  PutOptions,
  WatchOptions,
} from '../pairContract';
import { interruptible } from '../reads/readers';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import type { GetQueue } from './GetQueue';
import type { PrefixCodec } from './PrefixCodec';
import { PairPages } from './PairPages';
import { PairWatch } from './PairWatch';
import { ValidPairs } from './ValidPairs';

type Changes = AsyncGenerator<PairChange<unknown>, void, undefined>;

/** The locks of the client. */
interface PairLocks {
  hold(put: LockPut, options: HoldOptions): Promise<HeldLock>;
  keepHolding(put: LockPut, options: KeepHoldingOptions, work: LoopWork): Promise<void>;
}

/** The key of the method behind the function `keepHolding`. Another copy of the package finds it too. */
export const KEEP_HOLDING = 'mokka-cluster:keepHolding';

/** The object that `log.kv` returns. */
export class PairClient implements Pairs<unknown> {
  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly locks: PairLocks,
    private readonly codec: PrefixCodec,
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
    const whole = this.codec.wholeKey(key);
    try {
      const pair = await this.gets.get(whole, options);
      return pair && this.codec.decode(pair);
    } catch (thrown) {
      throw atCaller(thrown, options.signal, whole);
    }
  }

  async hold(key: string, value: unknown, options: HoldOptions): Promise<Lock> {
    this.calls.check('hold', options);
    const put = this.lockPut(key, value, options);
    try {
      return this.forCaller(await this.locks.hold(put, options));
    } catch (thrown) {
      throw atCaller(thrown, options.signal, put.key);
    }
  }

  [KEEP_HOLDING](
    key: string,
    value: unknown,
    options: KeepHoldingOptions,
    work: (signal: AbortSignal, lock: Lock) => unknown,
  ): Promise<void> {
    this.calls.check('keepHolding', options);
    const put = this.lockPut(key, value, options);
    return this.locks.keepHolding(put, options, (signal, lock) => work(signal, this.forCaller(lock)));
  }

  private lockPut(key: string, value: unknown, options: HoldOptions): LockPut {
    const whole = this.codec.wholeKey(key);
    return { key: whole, value: this.codec.encode(whole, value), ttlMs: lockMsOf(options.ttlMs) };
  }

  private forCaller(lock: HeldLock): Lock {
    return lock.forCaller(this.codec.shortKey(lock.key));
  }

  async *list(options: ListOptions = {}): AsyncGenerator<Pair<unknown>, void, undefined> {
    const { calls } = this;
    calls.check('list', options);
    const { signal, deadline = calls.deadline } = options;
    const valid = new ValidPairs(this.codec, options.onInvalid ?? undefined);
    const stop = new AbortController();
    const pages = new PairPages(calls, { keyPrefix: this.codec.prefix }, { deadline, signal: stop.signal });
    let after = this.wholeAfter(options.after);
    let left = boundOf('limit', options.limit, 1);
    do {
      // A program may abandon a list between two pairs. To leak no listener, the list has abort listeners
      // only while it waits.
      const { pairs, next } = await calls.linked(stop, signal, () =>
        pages.read(after, Math.min(left, PAGE_LOGS_MAX)),
      );
      for (const pair of pairs) {
        calls.throwIfEnded(signal);
        const decoded = valid.decode(pair);
        if (decoded instanceof RequestError) {
          await calls.linked(stop, signal, () => valid.report(pair, decoded, stop.signal));
          calls.throwIfEnded(signal);
        } else {
          yield decoded;
          if (--left === 0) return;
        }
      }
      after = next;
    } while (after !== null);
  }

  /**
   * The key, with its prefix, after which a list begins; null: it begins with the first.
   *
   * @throws RequestError BAD_ARGUMENT
   */
  private wholeAfter(after: unknown): string | null {
    if (after == null) return null;
    if (typeof after !== 'string')
      throw wrongType('the option after of list must be a key, as a string', after);
    const whole = this.codec.wholeKey(after);
    if (whole === '') return null;
    checkKey(whole);
    return whole;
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
    const keys = key === undefined ? { keyPrefix: prefix } : { key: this.codec.wholeKey(key) };
    const valid = new ValidPairs(this.codec, options.onInvalid ?? undefined);
    const { signal } = stop;
    const unlink = calls.link(stop, options.signal);
    try {
      const items = new PairWatch(calls, keys, { deadline, signal }).changes();
      if (valid.skipsInvalid) yield* valid.onlyValid(items, signal);
      else
        for await (const item of items) {
          if (signal.aborted) break;
          yield valid.decodeItem(item);
        }
      calls.throwIfFailed(signal);
    } finally {
      unlink();
    }
  }
}
