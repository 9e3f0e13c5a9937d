import { EARLY_TRIES_MS } from '../../limits/work';
import type { BehindKey, Wait } from '../backlog/BehindKey';
import type { Alarm } from './Alarm';
import type { Retries } from './Retries';

/** A worker that has begun, and so may bring the fix for failing events. */
export interface NewWorker {
  /** The index of its pair. */
  readonly index: number;
  readonly concurrency: number;
  /** Whether it also gets the events that have ended a process. */
  readonly takesBlamed: boolean;
}

interface Round {
  readonly worker: NewWorker;
  /** Those from before the worker began. */
  readonly waits: Iterator<Wait, undefined>;
}

/** Gives each failing event one call at a new worker, before its pause ends. That uses no attempt. */
export class EarlyTries {
  /** The keys that are read, and wait for that worker's slots. */
  readonly ready: BehindKey[] = [];
  /** Those, and the ones that are being read or run. */
  private readonly admitted = new Set<BehindKey>();
  private round: Round | null = null;
  /** That of the newest worker, until it may begin. */
  private next: Round | null = null;
  /** The newest worker while the saved failures are being queued; undefined afterwards. */
  private first: NewWorker | null | undefined = null;

  constructor(
    private readonly retries: Retries,
    private readonly alarm: Alarm,
    /** When the last round began, ms since 1970. Only this class sets it. */
    public triedAt: number | undefined,
  ) {}

  /** The index of the worker that gets the {@link ready} keys; 0 if any may. */
  get worker(): number {
    return this.round?.worker.index ?? 0;
  }

  workerBegan(worker: NewWorker): void {
    if (this.first !== undefined) this.first = worker;
    else if (this.retries.size > 0) this.next = { worker, waits: this.retries.present() };
  }

  allQueued(): void {
    const { first } = this;
    this.first = undefined;
    if (first != null) this.workerBegan(first);
  }

  workerEnded(index: number): void {
    if (this.next?.worker.index === index) this.next = null;
    if (this.worker === index) this.round = null;
  }

  /** Returns the next key to try at a worker that has a free slot. It is no longer among the retries. */
  admit(worker: number): BehindKey | undefined {
    if (this.next?.worker.index === worker) this.begin();
    const { round, admitted } = this;
    if (round?.worker.index !== worker || admitted.size >= round.worker.concurrency / 2) return undefined;
    for (let wait = round.waits.next().value; wait !== undefined; wait = round.waits.next().value) {
      const { key } = wait;
      if ((wait.kind === 'blamed' && !round.worker.takesBlamed) || !this.retries.cancel(key)) continue;
      wait.isEarly = wait.dueAt > this.retries.now;
      admitted.add(key);
      return key;
    }
    return undefined;
  }

  endTurn(key: BehindKey): void {
    if (this.admitted.size > 0) this.admitted.delete(key);
  }

  private begin(): void {
    const sinceMs = Date.now() - (this.triedAt ?? -Infinity);
    if (sinceMs >= 0 && sinceMs < EARLY_TRIES_MS) {
      this.alarm.within(EARLY_TRIES_MS - sinceMs);
      return;
    }
    this.triedAt = Date.now();
    this.round = this.next;
    this.next = null;
  }
}
