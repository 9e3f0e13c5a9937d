import { WALL_START } from '../../simulator/Machine';
import { generationAt, RECORDS } from '../consumers/plan';
import type { Program } from '../Program';
import type { Run } from './ConsumerChecks';

/** No handler starts this long after a save that is still not committed, ms: a second on a slow clock. */
const UNSAVED_MS = 1100;

/** Times in ms are computed from the simulator's µs, and from a clock's rate. */
const ROUNDING_MS = 0.01;

/** When one instance of a consumer may call its handler, and whether its work may be repeated. */
export class InstanceChecks {
  /** The locks whose work may be repeated, because it has crashed or has reported trouble. */
  readonly troubledLocks = new Set<number>();
  /** The lock of its last run; 0 before the first. */
  lock = 0;
  isStopped = false;
  /** When it first sent a save that names no lock, as the last save does, ms. */
  lastSaveAt = Infinity;
  /** Its options; `maxEvents` is null for `consume`. */
  minAgeMs = 0;
  maxEvents: number | null = null;
  /** The runs that have thrown RetryLater, each with the true times of its pause, ms. */
  private paused: { run: Run; from: number; to: number; allKeys: boolean }[] = [];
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
      if (!body.includes('\\"lock\\"')) this.lastSaveAt = Math.min(this.lastSaveAt, times.now);
    }
  }

  begins(run: Run, createdAt: number): void {
    const { process } = this.program;
    // The runs of one batch share their signal.
    const live = this.live.filter(({ signal }) => signal !== run.signal);
    const { log, runs, sequence } = run.event;
    process.note(`handles event ${log.index} of ${log.key}, attempt ${run.attempt}`);
    if (live.some(({ event }) => event.sequence === sequence))
      process.violated(`Key's order: event ${log.index} runs beside another of its key`);
    if (live.length >= this.concurrency) process.violated(`Starts: ${live.length + 1} handlers run at once`);
    const last = runs.at(-1);
    const followsConflict = last?.lock === run.lock && last.attempt === run.attempt && last.usesTx;
    if (!followsConflict) {
      this.checkStart(run);
      this.checkPauses(run);
    }
    this.checkAge(run, createdAt);
    this.lock = run.lock;
    this.running.add(run);
  }

  ends(run: Run): void {
    this.running.delete(run);
  }

  pauses(run: Run, ms: number, allKeys: boolean): void {
    const from = this.now;
    this.paused.push({ run, from, to: from + ms, allKeys });
  }

  troubled(): void {
    this.troubledLocks.add(this.lock);
  }

  /** The true time, including a block of the present event, ms. */
  private get now(): number {
    return performance.now() / this.program.process.clockRate;
  }

  /** An event is due by the true time, which the nodes have, or by the instance's wall clock before that was set back. */
  private checkAge({ event }: Run, createdAt: number): void {
    const { process } = this.program;
    const byDate = Date.now() - process.wallAhead + process.mostAhead - createdAt;
    const ageMs = Math.max(byDate, WALL_START + this.now - createdAt);
    if (ageMs < this.minAgeMs - ROUNDING_MS)
      process.violated(`Due: event ${event.log.index} runs at ${Math.round(ageMs)} of ${this.minAgeMs} ms`);
  }

  private checkPauses({ event, lock }: Run): void {
    const { now } = this;
    this.paused = this.paused.filter(({ run, to }) => run.lock === lock && now < to - ROUNDING_MS);
    // Calls that start together cannot know of each other's pauses.
    if (this.paused.some(({ run, from, allKeys }) => run.event === event || (allKeys && from < now)))
      this.program.process.violated(`Due: event ${event.log.index} runs within a pause of RetryLater`);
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
