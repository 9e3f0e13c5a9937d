import type { Entry } from '../../entry/Entry';
import { NOTICES_MAX, SUSPECT_KEYS_MAX } from '../../limits/work';
import type { HeldEvents } from '../../shared/consumers/records';
import type { EventResult, Notice, WorkRequest } from '../../shared/consumers/work';
import type { WorkerPair } from '../../shared/consumers/workerPairs';
import type { BehindKey } from '../backlog/BehindKey';

/** One worker's right to a key. No other worker gets an event of that key until it ends. */
export interface Lease {
  readonly hash: string;
  /** `reported` ones are from an earlier leader, and `stale` ones even from an earlier generation. */
  readonly kind: 'plain' | 'suspect' | 'alone' | 'reported' | 'stale';
  /** The events that the worker has not finished, in their order. */
  indexes: number[];
  /** The key, once the queue has given it up. A reported key may not be behind yet. */
  key: BehindKey | null;
  /** The number of the request that has got its last event. */
  number: number;
  /** When it began, monotonic ms, and the control record's `retries` then. */
  readonly at: number;
  readonly retries: number | undefined;
}

/** The events in the answer to one request. */
export interface HandOut {
  readonly number: number;
  readonly entries: Entry[];
  readonly attempts: number[];
  revived?: Record<number, number>;
  /** Resolves with whether it may be sent; null if it needs no save. */
  saved: Promise<boolean> | null;
}

/** The state of one worker at the leader. */
export class Worker {
  leases: Lease[] = [];
  /** The number of its latest request, of the latest whose results are taken, and of the latest saved. */
  number = 0;
  takenTo = 0;
  savedTo = 0;
  /** Its last request of this epoch without lists, null until its report; and when it came, monotonic ms. */
  request: WorkRequest | null = null;
  askedAt = performance.now();
  /** Its last request of an earlier epoch. That may be an old copy, so only the next request confirms it. */
  earlier: WorkRequest | null = null;
  /**
   * The running events of its report that are trimmed, or whose keys another worker has reported. All keys
   * wait until it has let go of them.
   */
  unleased: number[] = [];
  /** Its results with writes from an earlier epoch. They wait until all workers have reported. */
  deferred: EventResult[] = [];
  /** The last hand-out. A retry of its request gets it again. */
  handOut: HandOut | null = null;
  /** Resolves when the results of its earlier requests are taken. */
  turn = Promise.resolve();
  mayWork = false;
  /**
   * Until then it gets no events, since its transactions conflict with those of an older worker; monotonic
   * ms.
   */
  restsUntil = 0;
  /** Whether it has not worked under an earlier leader. */
  isNew = false;
  hasBegun = false;
  isLost = false;
  /** Whether its last answer has said that no call may start. */
  knowsPause = false;
  /** The notices that it may not have got, and the number of those before. */
  readonly notices: Notice[] = [];
  heard = 0;

  constructor(readonly pair: WorkerPair) {}

  get isStopping(): boolean {
    return this.request?.stop === true;
  }

  get runsAlone(): boolean {
    return this.leases.length === 1 && this.leases[0]?.kind === 'alone';
  }

  get eventCount(): number {
    return this.leases.reduce((sum, { indexes }) => sum + indexes.length, 0);
  }

  /** Its events, for the search for one that ends its process. */
  get held(): HeldEvents {
    const leases = this.leases.filter(({ kind }) => kind !== 'stale');
    const lastOf = ({ indexes }: Lease): number => indexes.at(-1) ?? 0;
    const to = leases.reduce((highest, lease) => Math.max(highest, lastOf(lease)), 0);
    if (this.runsAlone) return { to, alone: to };
    const suspects = leases.filter(({ kind }) => kind === 'suspect').slice(0, SUSPECT_KEYS_MAX);
    if (suspects.length === 0) return { to };
    return { to, suspects: Object.fromEntries(suspects.map((lease) => [lease.hash, lastOf(lease)])) };
  }

  /** Those of these events that are not this worker's. */
  notHeld(indexes: readonly number[]): number[] {
    const held = new Set(this.leases.flatMap((lease) => lease.indexes));
    return indexes.filter((index) => !held.has(index));
  }

  hasHeard(count: number): void {
    this.heard += this.notices.splice(0, count - this.heard).length;
  }

  notify(notice: Notice): void {
    if (this.notices.length < NOTICES_MAX) this.notices.push(notice);
  }
}
