import type { StoredLogs } from '../../api';
import { Deque } from '../../collections/Deque';
import { toLogEntry, type LogEntry } from '../../entry/Entry';
import { TrimmedError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { HTTP_BYTES_OWN } from '../../limits/http';
import type { MemoryBudget } from '../answers/MemoryBudget';
import { storedAt, type LineAnswer, type StoredAnswer } from './lineAnswers';
import { LineWindow } from './LineWindow';
import { MiB } from '../../limits/bytes';

/**
 * Characters of an NDJSON response that are buffered as text until the request's body ends: enough for 10,000
 * short lines. For further lines only the indexes are buffered.
 */
export const HELD_TEXT_LENGTH_MAX = 4 * MiB;

/** The memory overhead, in bytes, of each buffered text or range of indexes of an NDJSON response. */
export const HELD_PART_BYTES = 64;

/** Lines that were stored as consecutive logs. */
interface Range {
  from: number;
  /** The number of lines. */
  count: number;
  /** The number of logs in each line's transaction; null if the lines are appends. */
  readonly size: number | null;
  readonly isNamed: boolean;
}

interface Text {
  readonly text: string;
  /** The window in which the text's memory is counted. */
  readonly window: LineWindow;
}

/**
 * Buffers the answers to an NDJSON request, in order, until the request's body has ended. The first ones are
 * held as text. Of later lines only the indexes of their logs are held, and their answers are read from the
 * log. So a body may be much larger than the memory.
 */
export class HeldAnswers {
  private readonly parts = new Deque<Range | Text>();
  private readonly texts: LineWindow;
  /** Counts the memory of the ranges, and of the errors between them. */
  private readonly rest: LineWindow;
  /** Logs up to this index cannot be read any more. */
  private unreadableTo = 0;

  constructor(
    private readonly memory: MemoryBudget,
    private readonly logs: Pick<StoredLogs, 'page'>,
    private readonly answerOf: StoredAnswer,
  ) {
    this.texts = new LineWindow(memory, HELD_TEXT_LENGTH_MAX);
    this.rest = new LineWindow(memory, Infinity);
  }

  get isEmpty(): boolean {
    return this.parts.length === 0;
  }

  /** Holds an answer as it is. Returns false if there is no memory for it. */
  addText(answer: LineAnswer): boolean {
    // Texts may use only half of the budget. Otherwise a few long requests would leave other requests no
    // memory even for their indexes.
    return !this.memory.isHalfUsed && this.addTo(this.texts, answer);
  }

  private addTo(window: LineWindow, { text }: LineAnswer): boolean {
    if (!window.tryAdd(HELD_PART_BYTES + text.length)) return false;
    this.parts.push({ text, window });
    return true;
  }

  /** Holds as little of an answer as possible. Returns false if there is no memory even for that. */
  addCompact(answer: LineAnswer): boolean {
    const { index, size, isNamed } = answer;
    if (index === null) return this.addTo(this.rest, answer);
    const last = this.isEmpty ? undefined : this.parts.at(this.parts.length - 1);
    if (last !== undefined && 'from' in last && continues(last, answer)) last.count++;
    else if (this.rest.tryAdd(HELD_PART_BYTES)) this.parts.push({ from: index, count: 1, size, isNamed });
    else return false;
    return true;
  }

  /** Removes the first answers, and returns their text. */
  async take(): Promise<string> {
    let text = '';
    for (
      let part = this.parts.at(0);
      part !== undefined && text.length < HTTP_BYTES_OWN;
      part = this.parts.at(0)
    ) {
      text += 'text' in part ? part.text : await this.takeOf(part);
      if ('text' in part || part.count === 0) this.removeFirst();
    }
    return text;
  }

  /** Releases all memory. */
  clear(): void {
    while (!this.isEmpty) this.removeFirst();
  }

  private removeFirst(): void {
    const part = this.parts.shift();
    if (part !== undefined && 'text' in part) part.window.remove(HELD_PART_BYTES + part.text.length);
    else this.rest.remove(HELD_PART_BYTES);
  }

  private async takeOf(range: Range): Promise<string> {
    const answers = await this.read(range);
    range.from += answers.length * (range.size ?? 1);
    range.count -= answers.length;
    return answers.join('');
  }

  /** The first answers of a range: at least one. */
  private async read({ from, count, size, isNamed }: Range): Promise<string[]> {
    const logs = await this.readLogs(from, size ?? 1, count * (size ?? 1));
    const lines = size === null ? logs : groupsOf(size, logs);
    if (lines.length === 0) return [storedAt(from, size)];
    return lines.map((stored) => this.answerOf(stored, isNamed).text);
  }

  /** Reads pages until it has `min` logs. It returns fewer if they cannot be read. */
  private async readLogs(first: number, min: number, max: number): Promise<LogEntry[]> {
    const logs: LogEntry[] = [];
    try {
      while (first > this.unreadableTo && logs.length < min) {
        const limit = Math.min(max - logs.length, PAGE_LOGS_MAX);
        const { entries } = await this.logs.page({ from: first + logs.length, limit, withReserved: true });
        if (entries.length === 0) break;
        logs.push(...entries.map(toLogEntry));
      }
    } catch (thrown) {
      // The lines are stored, whatever keeps the node from reading them. So their answers report success,
      // with only the indexes.
      this.unreadableTo = thrown instanceof TrimmedError ? thrown.floor : Infinity;
    }
    return logs;
  }
}

/** Whether a line is of the same form as those of a range, and was stored right after them. */
function continues({ from, count, size, isNamed }: Range, line: LineAnswer): boolean {
  return line.index === from + count * (size ?? 1) && line.size === size && line.isNamed === isNamed;
}

/** Splits logs into groups of this size, and drops an incomplete last group. */
function groupsOf(size: number, logs: readonly LogEntry[]): LogEntry[][] {
  const length = Math.floor(logs.length / size);
  return Array.from({ length }, (_, at) => logs.slice(at * size, (at + 1) * size));
}
