import { KiB, MiB } from '../../limits/bytes';

/**
 * Bytes that the commands of all prompts of a process, on stdin and on the socket, may hold together: values
 * of adds, and answers. When they are used up, each prompt still has COMMAND_BYTES_OWN and may run one
 * command. Other commands wait until answers are read.
 */
export const COMMAND_BYTES_IN_FLIGHT_MAX = 16 * MiB;

/**
 * Bytes that each prompt may hold in addition to the shared COMMAND_BYTES_IN_FLIGHT_MAX. So small commands
 * run at full speed, whatever other prompts hold.
 */
export const COMMAND_BYTES_OWN = 256 * KiB;

/**
 * How long, in ms, all prompts together may work in one turn of the event loop. The rest of the time is for
 * heartbeats and the log.
 */
export const COMMANDS_TURN_MS = 5;

/**
 * Limits that all prompts of a process share. So many prompts together get no more of the node's time and
 * shared memory budget than a single prompt could use.
 */
export class CommandLoad {
  readonly budget = new AnswerBudget();
  readonly turns = new PromptTurns();
}

/**
 * Limits the bytes that the commands of all prompts of a process hold: values of running adds, and answers
 * that are being made or are unread. Each prompt has COMMAND_BYTES_OWN for itself, and takes more from a
 * shared budget while that lasts. So a program that does not read its answers can slow others down, but not
 * stop them.
 */
export class AnswerBudget {
  private shared = 0;
  private readonly waiting = new Set<() => void>();

  /**
   * Makes a prompt's part of the budget. After its `tryTake` has failed, `onDrain` is called once when bytes
   * are released.
   */
  open(onDrain: () => void): BudgetPart {
    return new BudgetPart(
      (bytes) => this.take(bytes),
      () => this.waiting.add(onDrain),
    );
  }

  /**
   * Takes bytes from the shared budget. Returns false and takes nothing if there are too few. A negative
   * number gives bytes back, which always works.
   */
  private take(bytes: number): boolean {
    if (bytes > 0 && this.shared + bytes > COMMAND_BYTES_IN_FLIGHT_MAX) return false;
    this.shared += bytes;
    if (bytes < 0) this.wake();
    return true;
  }

  private wake(): void {
    const waiting = [...this.waiting];
    this.waiting.clear();
    for (const onDrain of waiting) onDrain();
  }
}

/** One prompt's part of the budget. */
export class BudgetPart {
  /** The bytes held by the prompt, and those of them that were taken in excess of the budget. */
  private held = 0;
  private forced = 0;

  constructor(
    private readonly takeShared: (bytes: number) => boolean,
    private readonly wait: () => void,
  ) {}

  /**
   * Takes bytes from the prompt's own budget, then from the shared one. Returns false and takes nothing if
   * there are too few.
   */
  tryTake(bytes: number): boolean {
    if (this.takeShared(this.sharedAt(this.held + bytes) - this.sharedAt(this.held))) {
      this.held += bytes;
      return true;
    }
    this.wait();
    return false;
  }

  /** Takes bytes even if that exceeds the budget. This is for a command that all others wait for. */
  take(bytes: number): void {
    if (this.tryTake(bytes)) return;
    this.held += bytes;
    this.forced += bytes;
  }

  release(bytes: number): void {
    const before = this.sharedAt(this.held);
    this.held -= bytes;
    this.forced = Math.max(0, this.forced - bytes);
    this.takeShared(this.sharedAt(this.held) - before);
  }

  private sharedAt(held: number): number {
    return Math.max(0, held - this.forced - COMMAND_BYTES_OWN);
  }
}

/**
 * Divides the event loop between the prompts of a process and the rest of the node. In each turn of the loop,
 * all prompts together may work for COMMANDS_TURN_MS. The rest of their work waits for the next turn: first
 * come, first served.
 */
export class PromptTurns {
  private readonly waiting = new Set<() => void>();
  private scheduled = false;
  private endsAt: number | null = null;

  /**
   * Whether the prompts have used up their time in this turn of the event loop. Work that cannot be divided
   * may exceed it once.
   */
  get over(): boolean {
    this.schedule();
    this.endsAt ??= performance.now() + COMMANDS_TURN_MS;
    return performance.now() >= this.endsAt;
  }

  /** Runs work in the next turn of the event loop that has time for it: once, however often it is given. */
  soon(work: () => void): void {
    this.waiting.add(work);
    this.schedule();
  }

  private schedule(): void {
    if (this.scheduled) return;
    this.scheduled = true;
    setImmediate(() => this.begin());
  }

  private begin(): void {
    this.scheduled = false;
    this.endsAt = null;
    for (const work of [...this.waiting]) {
      if (this.over) return;
      this.waiting.delete(work);
      work();
    }
  }
}
