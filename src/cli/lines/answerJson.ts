import { ANSWER_PIECE_LENGTH } from '../../limits/prompt';
import { errorNumbers } from '../../errors';
import type { CommandAnswer } from './CommandQueue';
import { piecesOf, type TextPieces } from '../answers/pieces';

/** The line of JSON that answers a line when stdin is not a terminal. It includes the LF. */
export function answerJson(answer: CommandAnswer): TextPieces {
  if (!('result' in answer)) {
    const { code, message } = answer.error;
    const error = { code, message, ...errorNumbers(answer.error) };
    return `${JSON.stringify({ command: answer.name, ok: false, error })}\n`;
  }
  const { name, command, result } = answer;
  const json = command.json?.(result) ?? JSON.stringify(result);
  const head = headOf(name);
  const warning = command.warning?.(result) ?? null;
  const end = warning === null ? '}\n' : `,"warning":${JSON.stringify(warning)}}\n`;
  if (typeof json === 'string' && json.length <= ANSWER_PIECE_LENGTH) return `${head}${json}${end}`;
  return longAnswer(head, typeof json === 'string' ? piecesOf(json) : json, end);
}

/** Caches the beginning of the last answer. Most lines have the same command as the one before. */
let last = { name: '', head: '' };

/** The text before a command's result. Names of commands need no escaping. */
function headOf(name: string): string {
  if (name !== last.name) last = { name, head: ['{"command":"', name, '","ok":true,"result":'].join('') };
  return last.head;
}

function* longAnswer(head: string, json: Iterable<string>, end: string): Generator<string> {
  yield head;
  yield* json;
  yield end;
}
