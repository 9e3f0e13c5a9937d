import { KEY_BYTES_MAX } from '../../shared/limits';
import { BEGINS_WITH_MARK, MARKS } from '../commands/lineWarning';
import { typedWrite } from './typedWrite';
import { findCommand, splitLine } from '../commands/CommandTable';
import { recordWarning } from '../commands/recordWarning';

const BETWEEN_MARKS = new RegExp(`^[${MARKS}](.+?)[${MARKS}] (.+)$`, 's');

/** The longest part of a value that the advice repeats, in characters. */
const VALUE_SHOWN_MAX = 40;

/**
 * A warning for a line whose key begins with a quotation mark; null for other lines. The terminal shows the
 * warning, and runs the line only if it is entered again. The mark would be part of the key, the key would
 * end at the first space, and a log cannot be changed.
 */
export function keyWarning(line: string): string | null {
  const added = typedWrite(line);
  if (added === null || added instanceof Error) return null;
  if (added.key.length > KEY_BYTES_MAX || !BEGINS_WITH_MARK.test(added.key)) return null;
  const { key, value = '', command } = added;
  const [, meant, rest] = BETWEEN_MARKS.exec(`${key} ${value}`) ?? [];
  const right =
    meant === undefined || rest === undefined
      ? '"KEY" VALUE'
      : `${quoted(meant.slice(0, KEY_BYTES_MAX))} ${shown(rest)}`;
  return `Nothing is stored yet: the key would be  ${key}  with the quotation mark. Only " quotes a key:  ${command} ${right}  To store the line as it is, enter it again.`;
}

function quoted(key: string): string {
  return `"${key.replace(/["\\]/g, String.raw`\$&`)}"`;
}

function shown(value: string): string {
  return value.length <= VALUE_SHOWN_MAX ? value : `${value.slice(0, VALUE_SHOWN_MAX)}…`;
}

/** A warning for a line that changes a consumer's record; null for other lines. */
export function changeWarning(line: string): string | null {
  const { name = '', text = '' } = splitLine(line) ?? {};
  try {
    const command = findCommand(name);
    const warning = command.changedPairs === undefined ? null : recordWarning(command, command.parse(text));
    return warning && `Nothing is changed yet: ${warning} To run the line anyway, enter it again.`;
  } catch {
    // The queue will report what is wrong with the line.
    return null;
  }
}
