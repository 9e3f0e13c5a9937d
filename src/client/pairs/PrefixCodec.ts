import { textOf, wrongType } from '../arguments/checkArguments';
import { badArgument, RequestError } from '../../shared/requestErrors';
import type { LogEntry } from '../../shared/contract';
import type { LogEvent } from '../eventContract';
import type { Codec, Pair } from '../pairContract';
import { RefusedValueError } from './RefusedValueError';
import { isPromise, NOTHING } from '../waits';

/**
 * Applies the prefix and the codec of `kv` or `events`. The layers below see whole keys, which include the
 * prefix, and strings as values.
 */
export class PrefixCodec {
  readonly prefix: string;
  private readonly codec: Codec<unknown> | undefined;

  /** Takes the call's arguments. A prefix that is undefined is a slip. @throws RequestError BAD_ARGUMENT */
  constructor(
    private readonly call: 'kv' | 'events',
    ...given: [prefix?: string, codec?: Codec<unknown>]
  ) {
    const [prefix, codec] = given.length === 0 ? [''] : given;
    if (typeof prefix !== 'string')
      throw wrongType(`the prefix of ${call} must be a string, '' for all keys`, prefix);
    this.prefix = prefix;
    this.codec = codec;
    if (!prefix.isWellFormed()) throw badArgument(`the prefix of ${call} has half a surrogate pair`);
    if (codec !== undefined && !isCodec(codec))
      throw badArgument(`the codec of ${call} must have the functions parse and stringify, as JSON has`);
  }

  wholeKey(key: string): string {
    return this.prefix + textOf('key', key);
  }

  shortKey(whole: string): string {
    return whole.slice(this.prefix.length);
  }

  encode(key: string, value: unknown): string {
    const { codec } = this;
    let text: unknown;
    try {
      text = codec === undefined ? value : codec.stringify(value);
    } catch (cause) {
      throw new RefusedValueError(
        `stringify refused the value of ${JSON.stringify(key)}`,
        cause,
        ': nothing was sent',
      );
    }
    if (typeof text === 'string') return text;
    const subject = `the value of ${JSON.stringify(key)}`;
    throw wrongType(
      codec === undefined
        ? `without a codec, as in ${this.call}(prefix, JSON), ${subject} must be a string`
        : `stringify must turn ${subject} into a string`,
      text,
    );
  }

  /**
   * Removes the prefix from a pair's key, and parses its value.
   *
   * @param advice ends the error message if the codec fails
   */
  decode(pair: Pair, advice = 'put another value, or delete the pair'): Pair<unknown> {
    const { key, value, index } = pair;
    return { key: this.shortKey(key), value: this.parse(key, value, advice), index, ...ttlOf(pair) };
  }

  /** As {@link decode}, for a plain append. @throws RequestError ERASED; BAD_ARGUMENT */
  decodeEvent(entry: LogEntry, advice = 'change the codec'): LogEvent<unknown> {
    const { index, log } = entry;
    if (entry.erased)
      throw new RequestError(
        'ERASED',
        `the value of ${JSON.stringify(log.key)} in log ${index} is erased: treat the key as gone; scan and follow can go on with from or onInvalid`,
      );
    const value = this.parse(log.key, log.value.value, advice, index);
    if (isPromise(value)) {
      value.then(NOTHING, NOTHING);
      throw badArgument(
        'the parse of a codec for events must return a value, not a promise: only consume awaits it',
      );
    }
    return eventOf(entry, value, this.shortKey(log.key));
  }

  /** @param index of an event, since its key may have many */
  private parse(key: string, text: string, advice: string, index = 0): unknown {
    try {
      return this.codec === undefined ? text : this.codec.parse(text);
    } catch (cause) {
      const subject = JSON.stringify(key) + (index === 0 ? '' : ` in log ${index}`);
      throw new RefusedValueError(`parse refused the value of ${subject}`, cause, `: ${advice}`);
    }
  }
}

export function eventOf<Value>(entry: LogEntry, value: Value, key = entry.log.key): LogEvent<Value> {
  return { id: entry.hash, key, value, index: entry.index, entry };
}

/** The fields of a pair that expires. Other pairs have none of them. */
export function ttlOf({
  ttlMs,
  createdAt = 0,
}: Pick<Pair, 'ttlMs' | 'createdAt'>): Pick<Pair, 'ttlMs' | 'createdAt'> | null {
  return ttlMs === undefined ? null : { ttlMs, createdAt };
}

function isCodec(codec: Partial<Codec<unknown>> | null): boolean {
  return typeof codec?.parse === 'function' && typeof codec.stringify === 'function';
}
