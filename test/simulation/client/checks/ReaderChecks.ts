import { TrimmedError } from '../../../../src/shared/requestErrors';
import type { KeyOptions, LogEntry } from '../../../../src/shared/contract';
import type { Program } from '../Program';

/** One reader gets every selected log once, in order and in time. */
export class ReaderChecks {
  /** Since when the reader waits for its next log, ms; Infinity while it does other work. */
  waitsSince: number;
  /** The reader has had the time to get or skip all logs up to this index. */
  private due: number;

  constructor(
    private readonly program: Program,
    readonly name: string,
    private next: number,
    private readonly keys: KeyOptions,
  ) {
    this.waitsSince = program.process.now();
    this.due = next - 1;
  }

  got({ index, log }: LogEntry): void {
    const expected = this.program.world.logs.first(this.next, this.keys);
    if (expected?.index !== index || !log.value.value.startsWith(expected.tag))
      this.violated('Every log', `gets log ${index} instead of ${expected?.index ?? 'none'}`);
    this.next = index + 1;
  }

  /** The reader takes it that it has all selected logs up to this index. */
  reached(index: number): void {
    const missed = this.missedUpTo(index);
    if (missed !== null) this.violated('Every log', `misses log ${missed}`);
  }

  readonly watch = (): void => {
    const { logs, times, profile } = this.program.world;
    const { all } = logs;
    while (times.since(Math.max(this.waitsSince, all[this.due]?.at ?? Infinity)) > profile.logWithin)
      this.due++;
    const missed = this.missedUpTo(this.due);
    if (missed !== null) this.violated('In time', `has not got log ${missed} within ${profile.logWithin} ms`);
  };

  /** Only a trim that has overtaken the reader may end it. */
  failed(thrown: unknown): void {
    if (thrown instanceof TrimmedError && thrown.floor <= Math.max(this.due, this.next - 1))
      this.violated('No end', `gets TRIMMED up to ${thrown.floor}, although it has missed nothing`);
  }

  violated(rule: string, words: string): void {
    this.program.process.violated(`${rule}: ${this.name} ${words}`);
  }

  private missedUpTo(index: number): number | null {
    if (index < this.next) return null;
    const first = this.program.world.logs.first(this.next, this.keys);
    return first !== undefined && first.index <= index ? first.index : null;
  }
}
