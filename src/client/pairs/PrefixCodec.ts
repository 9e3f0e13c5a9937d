import { textOf, wrongType } from '../arguments/checkArguments';
import { badArgument } from '../../shared/requestErrors';
import type { Codec, Pair } from '../pairContract';
import { RefusedValueError } from './RefusedValueError';

/**
 * Applies the prefix and the codec of `kv`. The layers below see whole keys, which include the prefix, and
 * strings as values.
 */
export class PrefixCodec {
  readonly prefix: string;
  private readonly codec: Codec<unknown> | undefined;

  /** Takes the arguments of `kv`. A prefix that is undefined is a slip. @throws RequestError BAD_ARGUMENT */
  constructor(...given: [prefix?: string, codec?: Codec<unknown>]) {
    const [prefix, codec] = given.length === 0 ? [''] : given;
    if (typeof prefix !== 'string')
      throw wrongType("the prefix of kv must be a string, '' for all keys", prefix);
    this.prefix = prefix;
    this.codec = codec;
    if (!prefix.isWellFormed()) throw badArgument('the prefix of kv has half a surrogate pair');
    if (codec !== undefined && !isCodec(codec))
      throw badArgument('the codec of kv must have the functions parse and stringify, as JSON has');
  }

  wholeKey(key: string): string {
    return this.prefix + textOf('key', key);
  }

  shortKey(whole: string): string {
    return whole.slice(this.prefix.length);
  }

  encode(key: string, value: unknown): string {
    const { codec } = this;
    const text =
      codec === undefined
        ? value
        : namingKey('stringify', key, 'nothing was sent', () => codec.stringify(value));
    if (typeof text === 'string') return text;
    const subject = `the value of ${JSON.stringify(key)}`;
    throw wrongType(
      codec === undefined
        ? `without a codec, as in kv(prefix, JSON), ${subject} must be a string`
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
    const { key, value: text, index } = pair;
    const { codec } = this;
    const value = codec === undefined ? text : namingKey('parse', key, advice, () => codec.parse(text));
    return { key: this.shortKey(key), value, index, ...ttlOf(pair) };
  }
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

/** Runs a function of a codec. @throws RequestError BAD_ARGUMENT, with the codec's error as its cause */
function namingKey(name: keyof Codec<unknown>, key: string, ending: string, run: () => unknown): unknown {
  try {
    return run();
  } catch (cause) {
    throw new RefusedValueError(`${name} refused the value of ${JSON.stringify(key)}`, cause, `: ${ending}`);
  }
}
