import { askedKeyOf, textOf, ttlMsOf, wrongType } from '../arguments/checkArguments';
import { badArgument } from '../../shared/requestErrors';
import type { LogEntry } from '../../shared/contract';
import type { LogEvent } from '../eventContract';
import type { Codec, Pair } from '../pairContract';
import { PrefixCodec } from '../pairs/PrefixCodec';
import type { Transaction, TransactionEvents, TransactionPairs } from '../transactionContract';
import type { TransactionAttempt } from './TransactionAttempt';

/** The `tx` that the function of an attempt gets. It checks and converts the arguments. */
export function txOf(attempt: TransactionAttempt): Transaction {
  async function latest(key: string, options: unknown): Promise<LogEntry | null> {
    refuseOptions('latest', options);
    return await attempt.latest(askedKeyOf(key), 'log');
  }
  return {
    append(key: string, value: string, options?: unknown) {
      refuseOptions('append', options);
      attempt.write({ key: textOf('key', key), value: textOf('value', value) });
    },
    latest: (key: string, options?: unknown) => attempt.repeats.pass(() => latest(key, options)),
    kv<Value>(...given: [prefix?: string, codec?: Codec<Value>]) {
      attempt.checkOpen();
      return pairsOf(attempt, new PrefixCodec('kv', ...given)) as TransactionPairs<Value>;
    },
    events<Value>(...given: [prefix?: string, codec?: Codec<Value>]) {
      attempt.checkOpen();
      return eventsOf(attempt, new PrefixCodec('events', ...given)) as TransactionEvents<Value>;
    },
  };
}

function eventsOf(attempt: TransactionAttempt, codec: PrefixCodec): TransactionEvents<unknown> {
  async function latest(key: string, options: unknown): Promise<LogEvent<unknown> | null> {
    refuseOptions('latest', options);
    const entry = await attempt.latest(codec.wholeKey(key), 'event');
    return entry && codec.decodeEvent(entry);
  }
  return {
    append(key: string, value: unknown, options?: unknown) {
      refuseOptions('append', options);
      const whole = codec.wholeKey(key);
      attempt.write({ key: whole, value: codec.encode(whole, value) });
    },
    latest: (key: string, options?: unknown) => attempt.repeats.pass(() => latest(key, options)),
  };
}

function pairsOf(attempt: TransactionAttempt, codec: PrefixCodec): TransactionPairs<unknown> {
  async function get(key: string, options: unknown): Promise<Pair<unknown> | null> {
    refuseOptions('get', options);
    const pair = await attempt.get(codec.wholeKey(key));
    return pair && codec.decode(pair);
  }
  return {
    get: (key: string, options?: unknown) => attempt.repeats.pass(() => get(key, options)),
    put(key: string, value: unknown, options?: unknown) {
      // `put(key, value, 5000)` is meant as a TTL.
      if (options !== undefined && options !== false && typeof options !== 'object')
        throw wrongType('put takes an object with { ttlMs }', options);
      refuseOptions('put', options, 'ttlMs');
      const whole = codec.wholeKey(key);
      const ttlMs = ttlMsOf((options as Partial<Pair> | null | undefined)?.ttlMs);
      attempt.write({ key: whole, value: codec.encode(whole, value), kv: 'put', ttlMs });
    },
    delete(key: string, options?: unknown) {
      refuseOptions('delete', options);
      attempt.write({ key: codec.wholeKey(key), value: '', kv: 'delete' });
    },
  };
}

/**
 * Refuses all options but `own`, because a condition such as `ifIndex` would be ignored silently. A number is
 * allowed, since `keys.map(tx.latest)` passes the array index as the options.
 */
function refuseOptions(call: string, options: unknown, own?: string): void {
  if (typeof options === 'object' && options !== null && Object.keys(options).some((name) => name !== own))
    throw badArgument(
      `${call} takes no options${own === undefined ? '' : ` but ${own}`} in a transaction: its reads are its conditions, and signal and deadline are options of transaction`,
    );
}
