/** The answer to one line of NDJSON. */
import type { PushMarks } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { toError } from '../../shared/errors';
import { errorFields } from '../../shared/requestErrors';
import { problemOf } from '../answers/problemAnswer';

/** The kind of an NDJSON line. A line that could not be parsed counts as `add_log`. */
export type LineCommand = 'add_log' | 'transaction';

export interface LineAnswer {
  readonly text: string;
  /** The index of the line's first log; null if the line failed. */
  readonly index: number | null;
  /** The number of logs of a stored transaction; null for any other line. */
  readonly size: number | null;
  /** Whether the line had an id for retries: a session and nonce, or an idempotency key. */
  readonly isNamed: boolean;
}

/** The log of an append, or the logs of a transaction. */
type Stored = LogEntry | LogEntry[];

/** Makes the answer to a line that was stored. */
export type StoredAnswer = (stored: Stored, isNamed: boolean) => LineAnswer;

/** Makes the answer to a stored line without its keys and values, for `Prefer: return=minimal`. */
export const minimalAnswer: StoredAnswer = (stored, isNamed) => answerTo(stored, isNamed, minimalJson, '');

function minimalJson({ index, term, hash, createdAt }: LogEntry): string {
  return `{"index":${index},"term":${term},"hash":"${hash}","createdAt":${createdAt}}`;
}

/**
 * Returns the function that answers a stored line with whole entries. A line with an id for retries also gets
 * a fresh `since`.
 */
export function wholeAnswer(marks: PushMarks): StoredAnswer {
  const wholeJson = (entry: LogEntry): string => JSON.stringify(entry);
  return (stored, isNamed) => {
    const since = isNamed ? marks.since : null;
    return answerTo(stored, isNamed, wholeJson, since === null ? '' : `,"since":${JSON.stringify(since)}`);
  };
}

function answerTo(
  stored: Stored,
  isNamed: boolean,
  json: (entry: LogEntry) => string,
  tail: string,
): LineAnswer {
  if (!Array.isArray(stored))
    return { text: appendText(json(stored), tail), index: stored.index, size: null, isNamed };
  const text = transactionText(stored.map(json), tail);
  return { text, index: stored[0]?.index ?? null, size: stored.length, isNamed };
}

/** The text for a stored line of which only the indexes are still known. */
export function storedAt(first: number, size: number | null = null): string {
  if (size === null) return appendText(`{"index":${first}}`, '');
  return transactionText(
    Array.from({ length: size }, (_, at) => `{"index":${first + at}}`),
    '',
  );
}

function appendText(log: string, tail: string): string {
  return `{"command":"add_log","ok":true,"result":${log}${tail}}\n`;
}

function transactionText(logs: readonly string[], tail: string): string {
  return `{"command":"transaction","ok":true,"result":{"logs":[${logs.join(',')}]}${tail}}\n`;
}

export function failed(command: LineCommand, thrown: unknown): LineAnswer {
  const error = toError(thrown);
  const { code, detail: message, outcome, parts } = problemOf(error);
  const text = `${JSON.stringify({ command, ok: false, error: { code, message, ...errorFields(error), outcome, parts } })}\n`;
  return { text, index: null, size: null, isNamed: false };
}
