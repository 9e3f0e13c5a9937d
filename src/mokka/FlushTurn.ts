import { PUSH_CHECK_MS } from '../limits/pushes';
import type { Clock, FlushRequests } from './context';

/** Flushes once for all requests in a turn of the event loop. */
export class FlushTurn implements FlushRequests {
  private isScheduled = false;

  constructor(private readonly flush: () => void) {}

  schedule(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(this.run);
  }

  private readonly run = (): void => {
    this.isScheduled = false;
    this.flush();
  };
}

/** A part of the node in which requests wait. */
interface WaitingRequests {
  readonly idle: boolean;
  tick(now: number): void;
}

/**
 * Ticks for requests that a program makes before `connect`, so that their deadlines are met. The node's own
 * ticks begin at `connect`. These ticks keep the process alive only while a request waits.
 */
export class EarlyTicks {
  private timer: NodeJS.Timeout | null = null;

  constructor(
    private readonly parts: readonly WaitingRequests[],
    private readonly clock: Clock,
  ) {}

  /** Starts the ticks, unless they run already. They stop when no request waits. */
  schedule(): void {
    this.timer ??= setInterval(() => {
      const now = this.clock.now();
      for (const part of this.parts) part.tick(now);
      if (this.parts.every(({ idle }) => idle)) this.end();
    }, PUSH_CHECK_MS);
  }

  end(): void {
    if (this.timer !== null) clearInterval(this.timer);
    this.timer = null;
  }
}
