/** The job that the benchmark gives to a consumer's process. That process reports only numbers. */

export const KEY_PREFIX = 'order/';

/** The time of a handler that waits for its target, ms. */
export const HANDLER_MS = 20;

/** The number of keys whose events always fail, in the row `failing`. */
export const FAILING_KEYS = 10;

/** The default `ttlMs` of a consumer. */
export const TTL_MS = 5000;

/** Events that wait for a consumer. They go to their keys in turn. */
export interface Backlog {
  readonly events: number;
  readonly keys: number;
}

/** The work of one process. ourJobs.ts describes each kind, and natsJobs.ts has three of them. */
export interface Job extends Partial<Backlog> {
  readonly kind:
    'backlog' | 'batches' | 'mails' | 'live' | 'follow' | 'failing' | 'tx' | 'transactions' | 'instance';
  /** The consumer's name. */
  readonly name: string;
  readonly concurrency?: number;
  /** The URL that gets the mails. */
  readonly url?: string;
}

export function keyOf(event: number, keys: number): string {
  return `${KEY_PREFIX}${event % keys}`;
}

/** A monotonic time that all processes of the machine share, ms. */
export function now(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Sends a number to the bench. */
export function send(figure: number): void {
  process.send?.(figure);
}

/** `reached` resolves at that call of `count` which makes up the total. */
export function counterTo(total: number): {
  readonly count: (more?: number) => void;
  readonly reached: Promise<void>;
} {
  let left = total;
  let reach: () => void;
  return {
    reached: new Promise((resolve) => (reach = resolve)),
    count(more = 1) {
      left -= more;
      if (left <= 0) reach();
    },
  };
}

/** Calls a function for each number below `count`, with `inflight` calls at once. */
export async function callEach(
  count: number,
  inflight: number,
  call: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < count) await call(next++);
  };
  await Promise.all(Array.from({ length: inflight }, caller));
}
