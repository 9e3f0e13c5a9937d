/** The answer to one line of NDJSON. */
import type { PushMarks } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { errorNumbers, toError } from '../../errors';
import { problemOf } from '../answers/problemAnswer';

export interface LineAnswer {
  readonly text: string;
  /** The index of its log; null if the line failed. */
  readonly index: number | null;
  /** Whether the line named its push. */
  readonly isNamed: boolean;
}

/** Makes the answer to a line that was stored. */
export type StoredAnswer = (entry: LogEntry, isNamed: boolean) => LineAnswer;

/** For `Prefer: return=minimal`. */
export const minimalAnswer: StoredAnswer = ({ index, term, hash, createdAt }, isNamed) => ({
  text: `{"command":"add_log","ok":true,"result":{"index":${index},"term":${term},"hash":"${hash}","createdAt":${createdAt}}}\n`,
  index,
  isNamed,
});

/** With the whole entry, and a fresh `since` for a named line. */
export function wholeAnswer(marks: PushMarks): StoredAnswer {
  return (entry, isNamed) => {
    const since = isNamed ? marks.since : null;
    const tail = since === null ? '' : `,"since":${JSON.stringify(since)}`;
    const text = `{"command":"add_log","ok":true,"result":${JSON.stringify(entry)}${tail}}\n`;
    return { text, index: entry.index, isNamed };
  };
}

/** The text for a stored line of which only the index is still known. */
export function storedAt(index: number): string {
  return `{"command":"add_log","ok":true,"result":{"index":${index}}}\n`;
}

export function failed(thrown: unknown): LineAnswer {
  const error = toError(thrown);
  const { code, detail: message } = problemOf(error);
  const text = `${JSON.stringify({ command: 'add_log', ok: false, error: { code, message, ...errorNumbers(error) } })}\n`;
  return { text, index: null, isNamed: false };
}
