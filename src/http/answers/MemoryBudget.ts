import { RequestError } from '../../shared/requestErrors';
import { HTTP_BYTES_MAX, HTTP_BYTES_OWN, HTTP_MEMORY_WAIT_MS_MAX } from '../../limits/http';

/** Releases reserved memory. A second call does nothing. */
export type Release = () => void;

interface Waiting {
  readonly bytes: number;
  readonly resolve: (release: Release) => void;
  readonly timer: NodeJS.Timeout;
}

/**
 * Limits the memory that bodies and answers take over all connections together. A request may hold up to
 * HTTP_BYTES_OWN without a reservation. For more, it reserves bytes here, and waits in a queue until they are
 * free.
 */
export class MemoryBudget {
  private held = 0;
  private readonly waiting = new Set<Waiting>();
  private extraBudget: MemoryBudget | null = null;

  constructor(private readonly max = HTTP_BYTES_MAX) {}

  /**
   * A second, smaller budget for requests that already hold memory of this one, and need more. If they waited
   * for the same budget, they could deadlock.
   */
  get extra(): MemoryBudget {
    return (this.extraBudget ??= new MemoryBudget(this.max / 2));
  }

  get isHalfUsed(): boolean {
    return 2 * this.held > this.max;
  }

  /** Reserves this number of bytes. Returns null if they are not free now. */
  tryTake(bytes: number): Release | null {
    if (bytes <= HTTP_BYTES_OWN) return () => undefined;
    if (this.waiting.size > 0 || !this.fits(bytes)) return null;
    return this.hold(bytes);
  }

  /**
   * Reserves the bytes as soon as they are free.
   *
   * @throws RequestError BUSY after HTTP_MEMORY_WAIT_MS_MAX.
   */
  take(bytes: number): Promise<Release> {
    const release = this.tryTake(bytes);
    if (release !== null) return Promise.resolve(release);
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.waiting.delete(waiting);
        const cause = 'other requests are using all of this node’s memory budget for HTTP';
        reject(new RequestError('BUSY', { cause, outcome: 'nothing was done', advice: 'try again' }));
        this.serveWaiting();
      }, HTTP_MEMORY_WAIT_MS_MAX);
      const waiting = { bytes, resolve, timer };
      this.waiting.add(waiting);
    });
  }

  /**
   * Reserves the bytes as soon as they are free, for a caller that must not fail. It keeps waiting while
   * `wants` returns true, and otherwise reserves nothing.
   */
  async takeWhile(bytes: number, wants: () => boolean): Promise<Release> {
    while (wants()) {
      try {
        return await this.take(bytes);
      } catch (thrown) {
        if (!(thrown instanceof RequestError)) throw thrown;
      }
    }
    return () => undefined;
  }

  /**
   * Whether these bytes can be reserved now. More than the whole budget is granted when nothing else is
   * reserved.
   */
  private fits(bytes: number): boolean {
    return this.held === 0 || this.held + bytes <= this.max;
  }

  private hold(bytes: number): Release {
    this.held += bytes;
    let holds = true;
    return () => {
      if (!holds) return;
      holds = false;
      this.held -= bytes;
      this.serveWaiting();
    };
  }

  private serveWaiting(): void {
    for (const waiting of this.waiting) {
      if (!this.fits(waiting.bytes)) return;
      this.waiting.delete(waiting);
      clearTimeout(waiting.timer);
      waiting.resolve(this.hold(waiting.bytes));
    }
  }
}
