import { ANSWER_PIECE_LENGTH } from '../../limits/prompt';
import type { LogHistory } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import type { LogList } from '../render/renderTables';
import { piecesOf, type TextPieces } from '../answers/pieces';

/**
 * The same JSON as JSON.stringify makes of a log, in half the time. It knows the fields, and which of them need no
 * escaping. Every line from a program may be answered with a log. A long one is made in pieces, since its JSON may
 * have six times as many bytes and take long.
 */
export function entryJson(entry: LogEntry): TextPieces {
  const { value } = entry.log.value;
  if (value.length > ANSWER_PIECE_LENGTH) return longEntryJson(entry);
  return `${beforeValue(entry)}${textJson(value)}${afterValue(entry)}`;
}

/** The same JSON as JSON.stringify makes of a list of logs, in pieces. */
export function* listJson({ logs, next }: LogList | LogHistory): Generator<string> {
  yield '{"logs":[';
  for (const [at, entry] of logs.entries()) {
    if (at > 0) yield ',';
    const json = entryJson(entry);
    if (typeof json === 'string') yield json;
    else yield* json;
  }
  yield `],"next":${next}}`;
}

function* longEntryJson(entry: LogEntry): Generator<string> {
  yield `${beforeValue(entry)}"`;
  for (const piece of piecesOf(entry.log.value.value)) yield textJson(piece).slice(1, -1);
  yield `"${afterValue(entry)}`;
}

function beforeValue({ index, term, hash, createdAt, log: { key } }: LogEntry): string {
  return `{"index":${index},"term":${term},"hash":"${hash}","createdAt":${dateText(createdAt)},"log":{"key":${textJson(key)},"value":{"value":`;
}

/**
 * Caches the text of the last date. Most logs have the same date as the one before, and a number of 13 digits takes long
 * to format.
 */
let lastDate = { date: 0, text: '0' };

function dateText(date: number): string {
  if (date !== lastDate.date) lastDate = { date, text: String(date) };
  return lastDate.text;
}

function afterValue({ log: { value } }: LogEntry): string {
  return `,"nonce":${value.nonce}}}}`;
}

/**
 * Only a text with one of these may need escaping in JSON: control characters, quotes, backslashes and lone
 * surrogates.
 */
const ESCAPED = /[\p{Cc}\p{Cs}"\\]/u;

function textJson(text: string): string {
  return ESCAPED.test(text) ? JSON.stringify(text) : `"${text}"`;
}
