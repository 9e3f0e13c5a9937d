import { Blocks } from './Blocks';
import { BLOCK_SHARE_MAX } from './consumerLimits';
import { TimeSlices } from './TimeSlices';

/** The calls of one worker. */
export interface Caller {
  /** The number of its calls that run. */
  readonly running: number;
  /** Whether it could start a call now. */
  readonly canStart: boolean;
  /** Set while it is in the queue. Only {@link ProcessCalls} uses it. */
  isQueued: boolean;
  start(): void;
  /** Its slots have changed, or its process has become idle for it. */
  slotsChanged(): void;
  /** Blocks of this many ms for each call keep the slots low. */
  callsBlock(callMs: number): void;
}

/**
 * Starts the calls of all consumers in this process, since they share one event loop. Workers take turns, and
 * give way to results and renewals. An event that must run alone gets the whole process.
 */
export class ProcessCalls {
  private static present: ProcessCalls | null = null;
  readonly slices = new TimeSlices(() => this.startCalls());
  readonly blocks = new Blocks(
    () => BLOCK_SHARE_MAX * Math.min(...this.ttls),
    (callMs) => this.ticked(callMs),
  );
  /** The `ttlMs` of each instance. */
  private readonly ttls: number[] = [];
  private readonly callers = new Set<Caller>();
  private readonly queue: Caller[] = [];
  /** The workers that want the process for themselves. The first one has it once no other call runs. */
  private alone: Caller[] = [];
  private slots = Infinity;
  private isStarting = false;

  /** Adds an instance, until {@link leave}. Nothing stays after the last one, not even a timer. */
  static join(ttlMs: number): ProcessCalls {
    const calls = (ProcessCalls.present ??= new ProcessCalls());
    calls.ttls.push(ttlMs);
    return calls;
  }

  leave(ttlMs: number): void {
    this.ttls.splice(this.ttls.indexOf(ttlMs), 1);
    if (this.ttls.length > 0) return;
    this.blocks.close();
    if (ProcessCalls.present === this) ProcessCalls.present = null;
  }

  add(caller: Caller): void {
    this.callers.add(caller);
  }

  remove(caller: Caller): void {
    this.callers.delete(caller);
    this.setAlone(caller, false);
  }

  /** The most calls that a worker should have events for. */
  get slotsOfEach(): number {
    return this.alone.length > 0 ? 0 : this.blocks.slots;
  }

  /** Whether the process is, or will be, only this worker's. */
  aloneOf(caller: Caller): 'no' | 'soon' | 'now' {
    if (!this.alone.includes(caller)) return 'no';
    return this.alone[0] === caller && this.blocks.isIdle ? 'now' : 'soon';
  }

  setAlone(caller: Caller, isWanted: boolean): void {
    if (isWanted === this.alone.includes(caller)) return;
    this.alone = isWanted ? [...this.alone, caller] : this.alone.filter((each) => each !== caller);
    for (const each of this.callers) if (each !== caller) each.slotsChanged();
    this.startCalls();
  }

  /** Gives a worker turns for as long as it can start calls. */
  wake(caller: Caller): void {
    if (!caller.isQueued) this.queue.push(caller);
    caller.isQueued = true;
    this.startCalls();
  }

  callEnded(caller: Caller): void {
    this.blocks.callEnded();
    if (this.blocks.isIdle && this.alone[0] !== caller) this.alone[0]?.slotsChanged();
    this.wake(caller);
  }

  private startCalls(): void {
    const { queue, blocks, slices } = this;
    // A handler may stop or start a consumer.
    if (this.isStarting) return;
    this.isStarting = true;
    for (let passed = 0; passed < queue.length;) {
      const [caller] = queue;
      if (caller === undefined) break;
      const { canStart } = caller;
      // Each worker may run one call, so that the long calls of another cannot starve it.
      const mayStart = canStart && this.allows(caller) && (blocks.allowsStart || caller.running === 0);
      if (mayStart && !slices.enter()) break;
      queue.shift();
      caller.isQueued = canStart;
      if (canStart) queue.push(caller);
      passed = mayStart ? 0 : passed + Number(canStart);
      if (!mayStart) continue;
      blocks.callStarts();
      caller.start();
    }
    this.isStarting = false;
  }

  private allows(caller: Caller): boolean {
    return this.alone.length === 0 || (this.alone[0] === caller && this.blocks.isIdle);
  }

  private ticked(callMs: number): void {
    const hasChanged = this.slots !== (this.slots = this.blocks.slots);
    for (const caller of this.callers) {
      if (callMs > 0) caller.callsBlock(callMs);
      if (hasChanged) caller.slotsChanged();
    }
    this.startCalls();
  }
}
