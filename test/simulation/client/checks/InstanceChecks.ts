import { generationAt, RECORDS } from '../consumers/plan';
import type { Program } from '../Program';
import type { Run } from './ConsumerChecks';

/** No handler starts this long after a save that is still not committed, ms: a second on a slow clock. */
const UNSAVED_MS = 1100;

/** When one instance of a consumer may call its handler, and whether its work may be repeated. */
export class InstanceChecks {
  /** The locks whose work may be repeated, because it has crashed or has reported trouble. */
  readonly troubledLocks = new Set<number>();
  /** The lock of its last run; 0 before the first. */
  lock = 0;
  isStopped = false;
  private readonly running = new Set<Run>();
  private readonly sentSaves = new Set<string>();
  /** For each save of the progress: when it was first sent, ms, and the index of the last log then. */
  private readonly saves: { readonly at: number; readonly last: number }[] = [];

  constructor(
    private readonly program: Program,
    private readonly concurrency: number,
  ) {}

  get generation(): string {
    return generationAt(this.program.client);
  }

  /** The number of times that it has tried to save a new progress. */
  get saveCount(): number {
    return this.saves.length;
  }

  /** The runs that have neither ended nor been aborted. */
  get live(): Run[] {
    return [...this.running].filter(({ signal }) => !signal.aborted);
  }

  sent(body: string): void {
    const { logs, times } = this.program.world;
    for (const [save] of body.matchAll(/\\"next\\".*?\\"needed\\"/g)) {
      if (!this.sentSaves.has(save)) this.saves.push({ at: times.now, last: logs.last });
      this.sentSaves.add(save);
    }
  }

  begins(run: Run): void {
    const [{ process }, { live }] = [this.program, this];
    const { log, runs, sequence } = run.event;
    process.note(`handles event ${log.index} of ${log.key}, attempt ${run.attempt}`);
    if (live.some(({ event }) => event.sequence === sequence))
      process.violated(`Key's order: event ${log.index} runs beside another of its key`);
    if (live.length >= this.concurrency) process.violated(`Starts: ${live.length + 1} handlers run at once`);
    const last = runs.at(-1);
    const followsConflict = last?.lock === run.lock && last.attempt === run.attempt;
    if (!followsConflict) this.checkStart(run);
    this.lock = run.lock;
    this.running.add(run);
  }

  ends(run: Run): void {
    this.running.delete(run);
  }

  troubled(): void {
    this.troubledLocks.add(this.lock);
  }

  private checkStart({ event, lock }: Run): void {
    const { process, world } = this.program;
    const starts = `Starts: event ${event.log.index} starts`;
    if (this.isStopped) process.violated(`${starts} after a stop`);
    const settled = Math.max(lock, world.logs.lastOf(RECORDS.progress));
    const ms = process.now() - (this.saves.find(({ last }) => last >= settled)?.at ?? Infinity);
    if (ms > UNSAVED_MS) process.violated(`${starts} ${Math.round(ms)} ms after a save that is not stored`);
  }
}
