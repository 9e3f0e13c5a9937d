import { WALL_START } from '../simulator/Machine';
import type { SimulatedCluster } from '../simulator/SimulatedCluster';
import { SimulatedTimer, type Host } from '../simulator/world/hostGlobals';
import { drainMicrotasks } from '../simulator/world/microtasks';
import type { Random } from '../../support/Random';

/** The simulator counts in µs. */
export const MS = 1000;

/** The process of a program that uses the client. Its events take no time, unless they call `block`. */
export class ClientProcess {
  isPaused = false;
  /** After a crash it handles no event. */
  hasCrashed = false;
  /** The speed of its clocks and timers, and how far its wall clock is set ahead, ms. Only the client sees them. */
  clockRate = 1;
  wallAhead = 0;
  /** The highest value that `wallAhead` has had. */
  mostAhead = 0;
  /** The simulator's time at which a computation ends. */
  private blockedUntil = 0;
  private readonly host: Host = {
    now: () => this.clockRate * (this.ownTime / MS),
    wallClock: () => Math.floor(WALL_START + this.clockRate * (this.ownTime / MS) + this.wallAhead),
    random: () => this.randomness.fraction(),
    randomBytes: (length) => this.randomness.bytes(length),
    setTimer: (callback, delay, repeats) => this.setTimer(callback, delay, repeats),
    setImmediate: (callback) => this.after(0, callback),
  };
  /** The timers that have not fired, each with its delay in ms. */
  private readonly timers = new Map<SimulatedTimer, number>();
  private readonly lateTimers: (() => void)[] = [];
  private readonly arrived: (() => void)[] = [];
  /** The events that are left of the event loop's present turn. */
  private readonly turn: (() => void)[] = [];

  constructor(
    readonly name: string,
    readonly cluster: SimulatedCluster,
    private readonly randomness: Random,
  ) {}

  /** The delays of the timers that keep this process alive, ms. */
  get liveTimers(): number[] {
    return [...this.timers].filter(([timer]) => timer.keepsAlive && !timer.cleared).map(([, ms]) => ms);
  }

  /** Whether it handles no event for now. */
  get isHeldUp(): boolean {
    return this.isPaused || this.cluster.now <= this.blockedUntil;
  }

  /** The true time, ms. */
  now(): number {
    return this.cluster.now / MS;
  }

  /** Computes for this long. The rest of the present event sees the later time, and further events wait. */
  block(ms: number): void {
    this.blockedUntil = this.ownTime + Math.ceil(ms * MS);
    this.cluster.at(this.blockedUntil, () => this.isPaused || this.resume());
  }

  private get ownTime(): number {
    return Math.max(this.cluster.now, this.blockedUntil);
  }

  private setTimer(callback: () => void, delay: number, repeats: boolean): SimulatedTimer {
    const timer = new SimulatedTimer();
    const fire = (): void => {
      if (timer.cleared) return;
      if (repeats) start();
      callback();
    };
    const start = (): void => {
      this.timers.set(timer, delay);
      this.cluster.at(
        this.ownTime + Math.ceil((Math.max(1, Math.trunc(delay)) * MS) / this.clockRate),
        () => {
          this.timers.delete(timer);
          if (!timer.cleared) this.handle(fire, this.lateTimers);
        },
      );
    };
    start();
    return timer;
  }

  /** A timer of the program itself. It does not count among {@link liveTimers}. */
  after(ms: number, event: () => void): void {
    this.cluster.at(this.cluster.now + ms * MS, () => this.handle(event));
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  handle(event: () => void, whilePaused = this.arrived): void {
    if (this.hasCrashed) return;
    if (this.isPaused || this.cluster.now < this.blockedUntil) {
      whilePaused.push(event);
      return;
    }
    this.cluster.enter(this.host);
    try {
      event();
      drainMicrotasks();
    } catch (thrown) {
      this.violated(`threw ${String(thrown)}`);
    } finally {
      this.cluster.enter(null);
    }
  }

  /**
   * As in Node.js, the timers that are due run before the sockets are read. A timer that becomes due during a
   * block waits for the rest of that turn.
   */
  resume(): void {
    this.isPaused = false;
    const { turn, lateTimers, arrived } = this;
    for (const event of turn.splice(0)) this.handle(event, turn);
    if (this.cluster.now < this.blockedUntil) return;
    for (const event of [...lateTimers.splice(0), ...arrived.splice(0)]) this.handle(event, turn);
  }

  /** Adds a line to the trace. */
  note(words: string): void {
    this.cluster.trace.add(this.cluster.now, words, 0, 0, () => `${this.name}: ${words}`);
  }

  violated(message: string): void {
    this.cluster.violated(`${this.name}: ${message}`);
  }
}
