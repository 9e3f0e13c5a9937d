import { atCaller } from '../atCaller';
import { msOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import type { AppendOptions, RequestOptions } from '../contract';
import type { LogEntry } from '../../shared/contract';
import type { EventFollowOptions, Events, EventScanOptions, LogEvent } from '../eventContract';
import type { GetQueue } from '../pairs/GetQueue';
import type { PrefixCodec } from '../pairs/PrefixCodec';
import { followView, scanView, type LogView } from '../reads/readers';
import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { TransactionReads } from '../transactions/TransactionReads';

const SKIP_ADVICE = 'change the codec, or pass onInvalid to go on without such values';

/** The object that `log.events` returns. */
export class EventClient implements Events<unknown> {
  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
    private readonly codec: PrefixCodec,
  ) {}

  append(key: string, value: unknown, options: AppendOptions = {}): Promise<LogEntry> {
    // The second promise of an async method would cost a small append up to 10 %.
    try {
      const whole = this.codec.wholeKey(key);
      return this.calls.append(whole, this.codec.encode(whole, value), options);
    } catch (thrown) {
      // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- it passes on what was thrown
      return Promise.reject(thrown);
    }
  }

  async latest(key: string, options: RequestOptions = {}): Promise<LogEvent<unknown> | null> {
    const { calls, gets, codec } = this;
    calls.check('latest', options);
    const whole = codec.wholeKey(key);
    const { deadline = calls.deadline, signal } = options;
    const limit = { deadline, endsAt: performance.now() + msOf(deadline), signal };
    try {
      const { found } = await new TransactionReads(calls, gets, limit).latest(whole, 'event');
      if (found instanceof TrimmedError) throw found;
      return found && codec.decodeEvent(found);
    } catch (thrown) {
      throw atCaller(thrown, signal, whole);
    }
  }

  scan(options: EventScanOptions = {}): AsyncGenerator<LogEvent<unknown>, void, undefined> {
    return scanView(this.calls, options, () => this.view('scan of events', options));
  }

  follow(options: EventFollowOptions = {}): AsyncGenerator<LogEvent<unknown>, void, undefined> {
    return followView(this.calls, options, () => this.view('follow of events', options));
  }

  private view(
    call: 'scan of events' | 'follow of events',
    options: EventFollowOptions,
  ): LogView<LogEvent<unknown>> {
    const { calls, codec } = this;
    calls.check(call, options);
    const { key, keyPrefix, identity, onInvalid } = options;
    const selection = {
      identity,
      ...(key === undefined ? { keyPrefix: codec.prefix } : { key: codec.wholeKey(key) }),
      ...(keyPrefix !== undefined && { keyPrefix: codec.wholeKey(keyPrefix) }),
    };
    return {
      selection,
      itemOf(entry) {
        // A node leaves erased logs out for any prefix but the empty one.
        if (entry.kv !== undefined || (entry.erased && key === undefined)) return null;
        if (onInvalid == null) return codec.decodeEvent(entry, SKIP_ADVICE);
        try {
          return codec.decodeEvent(entry);
        } catch (thrown) {
          if (!(thrown instanceof RequestError)) throw thrown;
          return () => onInvalid(codec.shortKey(entry.log.key), thrown, entry);
        }
      },
    };
  }
}
