import { appendFileSync, chmodSync, existsSync, readFileSync } from 'node:fs';
import { toError } from '../../shared/errors';
import { HISTORY_LINE_LENGTH_MAX } from '../../limits/prompt';
import { replaceText } from '../../system/Replacement';

/** Lines that the prompt keeps in its saved history. */
export const HISTORY_LINES_MAX = 1000;

/** Only the owner may read the file, since its lines contain stored values. */
const MODE = 0o600;

/**
 * The lines typed at a terminal, kept in a file between runs. If the file cannot be read or written, there is
 * no history, and `failed` is called once.
 */
export class PromptHistory {
  private works = true;

  constructor(
    private readonly file: string,
    private readonly failed: (error: Error) => void,
  ) {}

  /**
   * The lines of earlier runs, newest first, as node:readline expects them. This also cuts the file to its
   * limit.
   */
  load(): string[] {
    let lines: string[] = [];
    this.attempt(() => {
      if (!existsSync(this.file)) return;
      chmodSync(this.file, MODE);
      const all = readFileSync(this.file, 'utf8').match(/[^\n]+/g) ?? [];
      lines = all.slice(-HISTORY_LINES_MAX);
      if (all.length > HISTORY_LINES_MAX)
        replaceText(this.file, lines.map((line) => `${line}\n`).join(''), MODE);
    });
    return lines.reverse();
  }

  /** Adds a line, unless it is over HISTORY_LINE_LENGTH_MAX, or has a line end or another control. */
  add(line: string): void {
    if (line.length > HISTORY_LINE_LENGTH_MAX || /[^\P{Control}\t]/u.test(line)) return;
    this.attempt(() => appendFileSync(this.file, `${line}\n`, { mode: MODE }));
  }

  private attempt(action: () => void): void {
    if (!this.works) return;
    try {
      action();
    } catch (thrown) {
      this.works = false;
      this.failed(toError(thrown));
    }
  }
}
