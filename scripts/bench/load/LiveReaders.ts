import type { LogClient } from '../../../src/client';
import { toError } from '../../../src/shared/errors';

/** The part of the client that a reader uses. */
export type Follows = Pick<LogClient, 'follow'>;

interface Waiting {
  readonly resolve: (at: number) => void;
  readonly reject: (error: Error) => void;
}

/** Live readers of logs that are appended one at a time. Reports when the last reader has each log. */
export class LiveReaders {
  /** One for each reader: a signal warns of more than ten listeners. */
  readonly #stops: AbortController[] = [];
  readonly #reading: Promise<void>[];
  #waiting: Waiting | null = null;
  #arrived = 0;
  #failure: Error | null = null;

  /** @param from index of the next log that will be appended. */
  constructor(
    private readonly clients: readonly Follows[],
    from: number,
  ) {
    this.#reading = clients.map((client) => this.#read(client, from));
  }

  /**
   * When the last reader got the next log, as `performance.now()`. Call it before that log is appended.
   *
   * @throws Error when a reader has failed, or got another log than the next.
   */
  nextArrival(): Promise<number> {
    if (this.#failure !== null) return Promise.reject(this.#failure);
    return new Promise((resolve, reject) => (this.#waiting = { resolve, reject }));
  }

  async close(): Promise<void> {
    for (const stop of this.#stops) stop.abort();
    await Promise.all(this.#reading);
  }

  async #read(client: Follows, from: number): Promise<void> {
    const stop = new AbortController();
    this.#stops.push(stop);
    let next = from;
    try {
      for await (const { index } of client.follow({ from, signal: stop.signal })) {
        if (index !== next) throw new Error(`it got log ${index} instead of ${next}`);
        next++;
        if (++this.#arrived % this.clients.length === 0) this.#waiting?.resolve(performance.now());
      }
    } catch (thrown) {
      if (stop.signal.aborted) return;
      this.#failure ??= new Error(`one of ${this.clients.length} readers failed: ${toError(thrown).message}`);
      this.#waiting?.reject(this.#failure);
    }
  }
}
