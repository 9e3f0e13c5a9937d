/** The shortest interval in ms between two draws of the progress line. */
const DRAW_MS = 100;

/** No count is shown for this many ms after the start. It is too short to estimate the remaining time. */
const QUIET_MS = 500;

const MINUTE_S = 60;
const HOUR_S = 3600;

/**
 * Shows the progress of long work in one line on stderr, if that is a terminal. Otherwise it writes nothing.
 * Clear the line before writing anything else to the terminal.
 */
export class ProgressLine {
  private startedAt = performance.now();
  private doneAtStart = 0;
  private drawnAt = -Infinity;
  private shown = false;

  constructor(private readonly stream: NodeJS.WriteStream = process.stderr) {}

  /** Shows the progress, with an estimate of the remaining time. */
  count(done: number, total: number, unit: string, detail = ''): void {
    const elapsed = performance.now() - this.startedAt;
    if (elapsed < QUIET_MS) return;
    this.show(describeProgress({ done, from: this.doneAtStart, total, unit, elapsed }) + detail);
  }

  /**
   * Restarts the estimate of the remaining time for a new task, of which `done` units are complete already.
   */
  restart(done = 0): void {
    this.startedAt = performance.now();
    this.doneAtStart = done;
  }

  show(text: string): void {
    const now = performance.now();
    if (!this.stream.isTTY || now - this.drawnAt < DRAW_MS) return;
    this.drawnAt = now;
    this.shown = true;
    // A terminal that does not know its width reports 0.
    const { columns } = this.stream;
    this.stream.write(`\r\x1b[K${columns > 0 ? text.slice(0, columns - 1) : text}`);
  }

  /** Writes a line that is not overwritten. */
  note(text: string): void {
    this.clear();
    this.stream.write(`${text}\n`);
  }

  clear(): void {
    if (this.shown) this.stream.write('\r\x1b[K');
    this.shown = false;
    this.drawnAt = -Infinity;
  }
}

interface ProgressSoFar {
  readonly done: number;
  /** The amount that was already done at the beginning (default 0). */
  readonly from?: number;
  readonly total: number;
  readonly unit: string;
  /** Time since the beginning, ms. */
  readonly elapsed: number;
}

/** The progress in words, such as "120,000 of 200,000 entries, 60 %, 12 s left". */
export function describeProgress({ done, from = 0, total, unit, elapsed }: ProgressSoFar): string {
  const percent = Math.floor((100 * done) / Math.max(total, 1));
  const left =
    done <= from ? '' : `, ${describeSeconds((elapsed * (total - done)) / (done - from) / 1000)} left`;
  return `${grouped(done)} of ${grouped(total)} ${unit}, ${percent} %${left}`;
}

/** A whole number with separators: 1,234,567. */
export function grouped(number: number): string {
  return Math.round(number).toLocaleString('en-US');
}

/** A count with its noun, as in `1 log` and `1,000 logs`. */
export function countOf(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`;
}

function describeSeconds(seconds: number): string {
  if (seconds < 2 * MINUTE_S) return `${Math.ceil(seconds)} s`;
  if (seconds < 2 * HOUR_S) return `${Math.ceil(seconds / MINUTE_S)} min`;
  return `${Math.ceil(seconds / HOUR_S)} h`;
}
