import { toError } from '../../errors';

/** The line of the first fault in a text that is not valid JSON, and its cause if it is a common one. */
export function describeSyntaxFault(text: string): string {
  const at = firstFault(text);
  const before = text.slice(0, at).trimEnd();
  const rest = text.slice(at);
  if (rest === '') return `see line ${lineAt(text, before.length)}, where the text ends too early`;
  if (/^[}\]]/.test(rest) && before.endsWith(','))
    return `see line ${lineAt(text, before.length)}, where a comma stands before the closing bracket`;
  const line = `see line ${lineAt(text, at)}`;
  // After a missing quote, the // of an address is outside the text, and no comment.
  if (/^(?:\/[/*]|#)/.test(rest) && !/\w:$/.test(before)) return `${line}, JSON has no comments`;
  return /^['“”„]/.test(rest) ? `${line}, only " can stand around names and texts` : line;
}

/** The line of a position, from 1. As in an editor, LF, CRLF and CR each end one. */
export function lineAt(text: string, position: number): number {
  return text.slice(0, position).split(/\r\n?|\n/).length;
}

/**
 * The position of the first character that cannot continue the JSON; the text's length if it only ends too early.
 * JSON.parse names no position for an unexpected token, so this searches the longest beginning without a fault.
 */
function firstFault(text: string): number {
  let good = 0;
  let bad = text.length + 1;
  while (bad - good > 1) {
    const middle = Math.floor((good + bad) / 2);
    if (canContinue(text.slice(0, middle))) good = middle;
    else bad = middle;
  }
  return good;
}

/** Later versions of Node.js add line and column. Messages that quote the text end otherwise. */
const POSITION = / JSON at position (\d+)(?: \(line \d+ column \d+\))?$/;

/** Whether some JSON begins with this text. */
function canContinue(beginning: string): boolean {
  try {
    JSON.parse(beginning);
    return true;
  } catch (thrown) {
    const { message } = toError(thrown);
    return message.startsWith('Unexpected end') || Number(POSITION.exec(message)?.[1]) >= beginning.length;
  }
}
