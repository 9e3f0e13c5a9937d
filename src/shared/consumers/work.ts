/** The exchange between a worker and the leader: `POST /v1/work`. docs/consumer-design.md has its rules. */
import type { LogEntry, PairWrite } from '../contract';
import type { RequestErrorCode } from '../requestErrors';

/** The default TTL of a worker's pair, ms. It outlasts an election. */
export const WORKER_TTL_MS = 5000;

export type RetryPauses = readonly [first: number, longest: number];

/** The first and the longest pause of a failing event, by default, ms. */
export const RETRY_MS = [1000, 300_000] as const;

/** The highest `maxEvents`. After repeated crashes, the events of one batch each need a call and a save. */
export const BATCH_EVENTS_MAX = 10_000;

/** The entries of one answer, in bytes. They must fit into a packet, since a follower may pass them on. */
export const HAND_OUT_BYTES_MAX = 3 * 1024 * 1024;

/** The events that one request fetches ahead. An answer with more would delay other clients of the leader. */
export const AHEAD_EVENTS_MAX = 1000;

/** The header with the token of the option `source`. */
export const SOURCE_HEADER = 'Mokka-Source-Authorization';

/** Names a worker, and one of its requests. */
export interface Ticket {
  /** The end of its pair's key, and that pair's index. */
  readonly id: string;
  readonly index: number;
  /** The cluster and the generation in which its events have their indexes. No generation at first. */
  readonly identity: string;
  readonly generation: string;
  /** Rises with each new leader, and each reset; 0 at first. */
  readonly epoch: number;
  /** Rises with each request. A retry has the same number. */
  readonly number: number;
  /** How many notices of that epoch it has got. The later ones are sent again, since answers get lost. */
  readonly heard?: number | undefined;
  /** Set if the route has put the pair. Each request then renews it. */
  readonly ttlMs?: number | undefined;
}

/** How a call has ended. Without `error` and `retryInMs`, the event is done. */
export interface EventResult {
  readonly index: number;
  readonly error?: string | undefined;
  /** With `error`: the event is dead. */
  readonly giveUp?: boolean | undefined;
  readonly retryInMs?: number | undefined;
  readonly allKeys?: boolean | undefined;
  /** Writes that are stored exactly once, if these conditions hold. */
  readonly logs?: readonly ResultLog[] | undefined;
  readonly conditions?: readonly ResultCondition[] | undefined;
}

export interface ResultLog {
  readonly key: string;
  readonly value: string;
  readonly kv?: PairWrite | undefined;
  readonly ttlMs?: number | undefined;
}

export type ResultCondition =
  | { readonly key: string; readonly ifIndex: number }
  | { readonly key: string; readonly ifNoLogAfter: number };

/** A request, with its defaults filled in. */
export interface WorkRequest {
  readonly name: string;
  readonly keyPrefix: string;
  readonly order: 'key' | 'log';
  /** Where a new consumer begins. Without it, none is begun. */
  readonly from?: number | 'first' | 'end' | undefined;
  /** Without one of these two, the consumer keeps its present value. */
  readonly minAgeMs?: number | undefined;
  readonly retryMs?: RetryPauses | undefined;
  /** An event is dead at this many failures. After a crash, the newest worker's number counts. */
  readonly maxAttempts?: number | undefined;
  readonly concurrency: number;
  readonly worker: Ticket;

  /** The events that are done without writes. */
  readonly done: readonly number[];
  readonly results: readonly EventResult[];
  /** The events that the worker keeps. It gives back all others that have no result. */
  readonly running: readonly number[];
  /** For a new leader: `HASH:INDEX` of each key's last event that is done, but not saved; with spaces. */
  readonly unsaved?: string | undefined;
  /** The index of this process's last pair, if it has outlived that pair and was never blocked. */
  readonly outlived?: number | undefined;
  /** Whether conflicts of `tx` have repeated many of its last calls. */
  readonly isContended?: boolean | undefined;
  /** That field of the progress, from a worker of batches. */
  readonly finishedBefore?: number | undefined;

  /** The number of calls that can start now, and the most events of each. */
  readonly limit: number;
  readonly batch?: number | undefined;
  /** The number of further events that the worker will finish soon. */
  readonly ahead: number;
  /** Whether its process runs no other call. Left out, that is so if the worker has no event. */
  readonly alone?: 'no' | 'soon' | 'now' | undefined;
  /** How long to wait for an event, ms. */
  readonly waitMs: number;
  /** The worker's last request: it takes no events, and waits until its results are saved. */
  readonly stop: boolean;
}

/** Trouble that a worker should tell people of. */
export interface Notice {
  readonly code: RequestErrorCode;
  readonly message: string;
  /** With TRIMMED: the last trimmed log. */
  readonly floor?: number | undefined;
  /** For the failure of an event: its index, and its number of attempts. */
  readonly index?: number | undefined;
  readonly attempts?: number | undefined;
}

export interface WorkAnswer {
  /** For the next request. */
  readonly worker: Ticket;
  /** In the order of each key. */
  readonly events: readonly LogEntry[];
  /** For each event: 1, and one more for each failure. */
  readonly attempts: readonly number[];
  /** Events that are no longer this worker's. Their keys wait until it has let go of them. */
  readonly abort: readonly number[];
  readonly notices: readonly Notice[];
  /** The index of the control pair, or 0. */
  readonly control: number;
  /** The results of the requests up to this number are saved. */
  readonly savedTo: number;
  /** `soon`: the worker should let its process become idle. `now`: the event must run alone. */
  readonly alone?: 'soon' | 'now' | undefined;
  /** For each revived one among the events: the index of its dead record. */
  readonly revived?: Readonly<Record<number, number>> | undefined;
  /** Set while no call may start, after a pause with `allKeys` or that of an operator. */
  readonly isPaused?: boolean | undefined;
  readonly finishedBefore?: number | undefined;
}

/** How far a consumer is: all events before `needed` are done, and none from `next` on has been read. */
export interface Reached {
  readonly needed: number;
  readonly next: number;
}

/** Whether a worker is a plain loop over HTTP, whose pair the nodes hold. */
export function isPlain(worker: Pick<Ticket, 'ttlMs'> | null | undefined): boolean {
  return worker == null || worker.ttlMs !== undefined;
}
