import { durationText } from '../../text/duration';
import { isConditionalAdd, parseAddLine, parseConditionalAdd, storesItsWords } from '../commands/addWords';
import { splitLine } from '../commands/CommandTable';
import { BEGINS_WITH_MARK, MARKS } from '../commands/lineWarning';
import { parsePairLine } from '../commands/pairWords';

const BETWEEN_MARKS = new RegExp(`^[${MARKS}](.+?)[${MARKS}] (.+)$`, 's');

/** The longest part of a value that the advice repeats, in characters. */
const VALUE_SHOWN_MAX = 40;

/**
 * A warning for a line whose key begins with a quotation mark; null for other lines. The terminal shows the
 * warning, and runs the line only if it is entered again. The mark would be part of the key, the key would
 * end at the first space, and a log cannot be changed.
 */
export function keyWarning(line: string): string | null {
  const split = splitLine(line);
  if (split === null || !(storesItsWords(split.name) || split.name === 'kv put')) return null;
  const added = addedBy(split.name, split.text);
  if (added === null || !BEGINS_WITH_MARK.test(added.key)) return null;
  const { key, value = '', condition } = added;
  const [, meant, rest] = BETWEEN_MARKS.exec(`${key} ${value}`) ?? [];
  const command = `${split.name} ${condition}`.trimEnd();
  const right = meant === undefined || rest === undefined ? '"KEY" VALUE' : `${quoted(meant)} ${shown(rest)}`;
  return `Nothing is stored yet: the key would be  ${key}  with the quotation mark. Only " quotes a key:  ${command} ${right}  To store the line as it is, enter it again.`;
}

/** Parses the line of an add or a put; null if it is invalid. `condition` has the words before the key. */
function addedBy(
  name: string,
  text: string,
): { key: string; value: string | undefined; condition: string } | null {
  try {
    if (name === 'kv put') {
      const { key, value, ifIndex, ttlMs } = parsePairLine(name, text);
      const options = [
        ...(ifIndex === undefined ? [] : [`--if-index ${ifIndex}`]),
        ...(ttlMs === undefined ? [] : [`--ttl ${durationText(ttlMs)}`]),
      ];
      return { key, value, condition: options.join(' ') };
    }
    const { key, value, condition } = isConditionalAdd(name)
      ? parseConditionalAdd(name, text)
      : parseAddLine(text);
    return { key, value, condition: String(condition.ifLast ?? condition.ifKeyLast ?? '') };
  } catch {
    // The command itself will report what is wrong with its arguments.
    return null;
  }
}

function quoted(key: string): string {
  return `"${key.replace(/["\\]/g, String.raw`\$&`)}"`;
}

function shown(value: string): string {
  return value.length <= VALUE_SHOWN_MAX ? value : `${value.slice(0, VALUE_SHOWN_MAX)}…`;
}
