import { COMMANDS_TURN_MS } from '../../limits/prompt';

/**
 * Divides the event loop between the prompts of a process and the rest of the node. In each turn of the loop, all
 * prompts together may work for COMMANDS_TURN_MS. The rest of their work waits for the next turn: first come, first
 * served.
 */
export class PromptTurns {
  private waiting: (() => void)[] = [];
  private scheduled = false;
  private endsAt: number | null = null;

  /** Whether the prompts have used up their time in this turn. Work that cannot be divided may exceed it once. */
  get over(): boolean {
    this.schedule();
    this.endsAt ??= performance.now() + COMMANDS_TURN_MS;
    return performance.now() >= this.endsAt;
  }

  /** Runs work in the next turn that has time for it. */
  soon(work: () => void): void {
    this.waiting.push(work);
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
    const waiting = this.waiting;
    this.waiting = [];
    let done = 0;
    while (done < waiting.length && !this.over) waiting[done++]?.();
    this.waiting = [...waiting.slice(done), ...this.waiting];
  }
}
