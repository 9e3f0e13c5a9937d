import type { Ticket, WorkRequest } from '../../../../src/shared/consumers/work';
import type { Program } from '../Program';
import type { Run } from './ConsumerChecks';

/** A run that has thrown RetryLater, with the true times of its pause, ms. */
export interface Pause {
  readonly run: Run;
  readonly from: number;
  readonly to: number;
  readonly allKeys: boolean;
}

/** Checks one instance's calls against its requests to the leader. */
export class InstanceChecks {
  /** The indexes of its pairs whose work may be repeated, because it has crashed or has reported trouble. */
  readonly troubledPairs = new Set<number>();
  /** That field of its last request. */
  ticket: Pick<Ticket, 'index' | 'generation' | 'epoch'> = { index: 0, generation: '', epoch: 0 };
  isStopped = false;
  /** When it last began a call, and when it first sent the request of a stop, ms. */
  ranAt = 0;
  lastSaveAt = Infinity;
  /** Its options; `maxEvents` is null for `consume`. */
  shared = false;
  minAgeMs = 0;
  maxEvents: number | null = null;
  maxAttempts: number | undefined;
  /**
   * Whether it is a loop over `POST /v1/work` instead of our client. Such a loop may repeat more events: it
   * does not send its results again to a new leader, and it goes on working after its pair has expired.
   */
  isPlain = false;
  /** The pauses that its leader must keep. */
  paused: Pause[] = [];
  /** The events that it has had at a change of the leader. */
  readonly carried = new Set<number>();
  private readonly running = new Set<Run>();

  constructor(
    readonly program: Program,
    private readonly concurrency: number,
  ) {}

  /** The runs that have neither ended nor been aborted. */
  get live(): Run[] {
    // The signal's own getter would check the pair, by the clock of whichever process runs now.
    return [...this.running].filter(({ signal }) => !Reflect.get(AbortSignal.prototype, 'aborted', signal));
  }

  /** The true time, including a block of the present event, ms. Read it only in its own process. */
  get now(): number {
    return performance.now() / this.program.process.clockRate;
  }

  sent({
    worker,
    running,
    stop,
  }: Pick<WorkRequest, 'running' | 'stop'> & { worker: InstanceChecks['ticket'] }): void {
    if (worker.epoch !== this.ticket.epoch) for (const index of running) this.carried.add(index);
    if (worker.index !== this.ticket.index) this.paused = [];
    if (stop) this.lastSaveAt = Math.min(this.lastSaveAt, this.program.world.times.now);
    this.ticket = worker;
  }

  begins(run: Run, followsConflict: boolean): void {
    const { process } = this.program;
    // The runs of one batch share their signal.
    const live = this.live.filter(({ signal }) => signal !== run.signal);
    const { log, sequence } = run.event;
    process.note(`handles event ${log.index} of ${log.key}, attempt ${run.attempt}`);
    if (live.some(({ event }) => event.sequence === sequence))
      process.violated(`Key's order: event ${log.index} runs beside another of its key`);
    if (live.length >= this.concurrency) process.violated(`Starts: ${live.length + 1} handlers run at once`);
    if (this.isStopped && !followsConflict)
      process.violated(`Starts: event ${log.index} starts after a stop`);
    this.ranAt = process.now();
    this.running.add(run);
  }

  ends(run: Run): void {
    this.running.delete(run);
  }

  /** A new leader may drop the pause of an event that an earlier one has handed out. */
  pauses(run: Run, ms: number, allKeys: boolean): void {
    // A simulated request leaves at once, also during a block.
    const [from, to] = [this.now, this.program.process.now() + ms];
    if (this.ticket.epoch >= run.lock && !this.carried.has(run.event.log.index))
      this.paused.push({ run, from, to, allKeys });
  }

  troubled(): void {
    this.troubledPairs.add(this.ticket.index);
  }
}
