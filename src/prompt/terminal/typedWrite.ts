import { durationText } from '../../text/duration';
import { isConditionalAdd, parseAddLine, parseConditionalAdd, storesItsWords } from '../commands/addWords';
import { splitLine } from '../commands/CommandTable';
import { parsePairLine } from '../commands/pairWords';
import { toError } from '../../shared/errors';

export interface TypedWrite {
  /** The words before the key. */
  readonly command: string;
  readonly key: string;
  readonly value: string | undefined;
}

/** Parses the line of an add or a put; null for another command. An invalid line gives its error. */
export function typedWrite(line: string): TypedWrite | Error | null {
  const { name = '', text = '' } = splitLine(line) ?? {};
  try {
    if (name === 'kv put') {
      const { key, value, ifIndex, ttlMs } = parsePairLine(name, text);
      const options = [
        ...(ifIndex === undefined ? [] : [`--if-index ${ifIndex}`]),
        ...(ttlMs === undefined ? [] : [`--ttl ${durationText(ttlMs)}`]),
      ];
      return { command: [name, ...options].join(' '), key, value };
    }
    if (!storesItsWords(name)) return null;
    const { key, value, condition } = isConditionalAdd(name)
      ? parseConditionalAdd(name, text)
      : parseAddLine(text);
    return { command: `${name} ${condition.ifLast ?? condition.ifKeyLast ?? ''}`.trimEnd(), key, value };
  } catch (thrown) {
    return toError(thrown);
  }
}
