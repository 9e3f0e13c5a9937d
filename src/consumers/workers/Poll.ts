import type { Entry } from '../../entry/Entry';
import { ANSWER_BYTES } from '../../limits/work';
import { HAND_OUT_BYTES_MAX, type WorkRequest } from '../../shared/consumers/work';
import type { HandOut, Lease, Worker } from './Worker';

/** A request that waits for events, and those that it has got so far. */
export class Poll {
  readonly handOut: HandOut;
  readonly leases: Lease[] = [];
  readonly ended = Promise.withResolvers<void>();
  /** The events that it may still fetch ahead. */
  ahead: number;
  /** Above 0 if its worker rests. It then waits no longer than that. */
  readonly restMs: number;
  private bytes = 0;

  constructor(
    readonly worker: Worker,
    readonly request: WorkRequest,
  ) {
    this.handOut = { number: request.worker.number, entries: [], attempts: [], saved: null };
    this.ahead = request.ahead;
    this.restMs = Math.ceil(worker.restsUntil - performance.now());
  }

  /** Whether it may get any event. */
  get isOpen(): boolean {
    return this.worker.hasBegun && !this.worker.runsAlone && this.restMs <= 0;
  }

  get isFull(): boolean {
    return this.bytes >= ANSWER_BYTES;
  }

  get hasFreeSlot(): boolean {
    return this.leases.length < this.request.limit && !this.isFull;
  }

  /** Whether its process would run nothing beside the next event. */
  get isAlone(): boolean {
    const { alone, limit } = this.request;
    return limit > 0 && this.worker.leases.length === 0 && (alone === undefined || alone === 'now');
  }

  fits({ bytes }: Entry): boolean {
    return (
      this.bytes + bytes.length <= (this.request.batch === undefined ? ANSWER_BYTES : HAND_OUT_BYTES_MAX)
    );
  }

  add(event: Entry, attempt: number): void {
    this.handOut.entries.push(event);
    this.handOut.attempts.push(attempt);
    this.bytes += event.bytes.length;
  }
}
