/** The changes of a consumer. Each is `POST /v1/consumers/ACTION`: docs/consumer-operations.md. */
import type { LogEntry } from '../contract';

interface Named {
  readonly name: string;
}

/** Which events a skip drops, if not a single one. */
export type SkippedEvents = 'failing' | 'trimmed' | 'dead';

/** The body of each request. */
export interface ChangeRequests {
  /** Without `index` and `dead`, it ends all pauses. */
  readonly retry: Named & { readonly index?: number | undefined; readonly dead?: boolean | undefined };
  readonly skip: Named & {
    readonly index?: number | undefined;
    readonly all?: SkippedEvents | undefined;
    /** Limits `failing` or `dead` to these indexes. */
    readonly only?: readonly number[] | undefined;
  };
  readonly reset: Named & {
    readonly from: number | 'end';
    /** A random text. A repeat of the request with the same one changes nothing. */
    readonly id?: string | undefined;
  };
  readonly remove: Named;
  readonly pause: Named;
  readonly resume: Named;
}

export type ChangeAction = keyof ChangeRequests;

export interface Retried {
  /** The keys whose pauses have ended, and the dead events that run again. */
  readonly failingKeys: number;
  readonly revived: number;
  /** Whether an instance runs. */
  readonly isRunning: boolean;
}

export interface Skipped {
  readonly skipped: readonly number[];
  /** The event of `index`; null if it is trimmed, or the token may not read it. */
  readonly entry: LogEntry | null;
  /** With `trimmed`: the logs that may have had events; null if no trim has passed the consumer. */
  readonly lost: { readonly from: number; readonly to: number } | null;
}

/** The answer to each request. */
export interface ChangeResults {
  readonly retry: Retried;
  readonly skip: Skipped;
  readonly reset: { readonly from: number };
  readonly remove: { readonly removed: boolean };
  /** Since when it is paused, ms since 1970. */
  readonly pause: { readonly pausedAt: number };
  readonly resume: { readonly wasPaused: boolean };
}
