import { ANSWER_PIECE_LENGTH } from '../../limits/prompt';
import type { LogEntry } from '../../entry/Entry';
import type { LogList } from '../render/renderTables';
import { piecesOf, type TextPieces } from '../answers/AnswerWriter';
/**
 * The same JSON as JSON.stringify makes of a log, in half the time. It knows the fields, and which of them
 * need no escaping. Every line from a program may be answered with a log. A long one is made in pieces, since
 * its JSON may have six times as many bytes and take long.
 */
export function entryJson(entry: LogEntry): TextPieces {
  const { value } = entry.log.value;
  if (value.length > ANSWER_PIECE_LENGTH) return longEntryJson(entry);
  return `${beforeValue(entry)}${escaped(value)}${afterValue(entry)}`;
}

/** The same JSON as JSON.stringify makes of a list of logs, in pieces. */
export function* listJson(list: Pick<LogList, 'logs'>): Generator<string> {
  const { logs, ...rest } = list;
  yield '{"logs":[';
  for (const [at, entry] of logs.entries()) {
    if (at > 0) yield ',';
    const json = entryJson(entry);
    if (typeof json === 'string') yield json;
    else yield* json;
  }
  const end = JSON.stringify(rest).slice(1);
  yield end === '}' ? ']}' : `],${end}`;
}

function* longEntryJson(entry: LogEntry): Generator<string> {
  yield beforeValue(entry);
  for (const piece of piecesOf(entry.log.value.value)) yield escaped(piece);
  yield afterValue(entry);
}

const LAST_DIGITS = Array.from({ length: 1000 }, (_, number) => String(number).padStart(3, '0'));

/**
 * Formats whole numbers of which each is near the one before, such as the indexes or nonces of logs.
 *
 * V8 caches the text of each number that it formats, and so allocates it in the old generation. Under load
 * that is megabytes a second, which only a full collection frees. Here V8 formats one number in a thousand.
 */
class NumberTexts {
  private thousands = 0;
  private thousandsText = '';

  of(number: number): string {
    const thousands = Math.floor(number / 1000);
    const lastDigits = LAST_DIGITS[number - 1000 * thousands];
    if (thousands <= 0 || lastDigits === undefined) return String(number);
    if (thousands !== this.thousands) {
      this.thousands = thousands;
      this.thousandsText = String(thousands);
    }
    return this.thousandsText + lastDigits;
  }
}

const indexes = new NumberTexts();
const nonces = new NumberTexts();

function beforeValue(entry: LogEntry): string {
  const { beforeHash, afterHash } = sharedTextsOf(entry);
  return `{"index":${indexes.of(entry.index)}${beforeHash}${entry.hash}${afterHash}${escaped(entry.log.key)}","value":{"value":"`;
}

function afterValue(entry: LogEntry): string {
  const { log, kv, erased, transaction } = entry;
  const end = transaction === undefined ? '}' : `,"transaction":${JSON.stringify(transaction)}}`;
  const plain = erased === true ? '}},"erased":true' : '}}';
  return `","nonce":${nonces.of(log.value.nonce)}${kv === undefined ? plain : `}},"kv":"${kv}"${timeFields(entry)}`}${end}`;
}

function timeFields({ ttlMs, expired }: LogEntry): string {
  if (ttlMs !== undefined) return `,"ttlMs":${ttlMs}`;
  return expired === true ? ',"expired":true' : '';
}

/** Caches the texts around the last log's hash. Most logs have the same term and date as the one before. */
let shared = { term: -1, createdAt: -1, beforeHash: '', afterHash: '' };

function sharedTextsOf({ term, createdAt }: LogEntry): typeof shared {
  if (term === shared.term && createdAt === shared.createdAt) return shared;
  // `join` makes a flat string. A template literal would leave pieces, which V8 would join again for each
  // log.
  const beforeHash = [',"term":', term, ',"hash":"'].join('');
  const afterHash = ['","createdAt":', createdAt, ',"log":{"key":"'].join('');
  return (shared = { term, createdAt, beforeHash, afterHash });
}

/** A text without control characters, quotes, backslashes and surrogates. It needs no escaping in JSON. */
const PLAIN = /^[ !#-[\]-\ud7ff\ue000-\uffff]*$/;

/** A text as it is written between the quotes of JSON. */
function escaped(text: string): string {
  return PLAIN.test(text) ? text : JSON.stringify(text).slice(1, -1);
}
